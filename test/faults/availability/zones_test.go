//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Members that are far apart have several records in flight when their leader fails. No write may get lost or be
// performed twice, and the checksums must hold.
func TestLeadersFailAcrossZones(t *testing.T) {
	suite.In(t, suite.Availability)
	long(t)
	q := newSite(t, 3)
	stop, err := q.lab.Delay(40 * time.Millisecond)
	check(t, err)
	peer.EndWith(t, stop)
	q.start(embedded)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var writers errgroup.Group
	acknowledged := make([][]int, 9)
	for i := range acknowledged {
		session, parent := peer.Client(t, q.servers[i%3].addr, 40*time.Second), fmt.Sprint("/writer", i)
		_, err = session.Create(parent, nil, 0, zk.WorldACL(zk.PermAll))
		check(t, err)
		writers.Go(func() (err error) {
			acknowledged[i], err = count(ctx, session, parent)
			return err
		})
	}
	for _, strike := range slices.Repeat([]trouble{on(leader, kill), on(leader, pause), on(leader, stall)}, 3) {
		time.Sleep(8 * time.Second) // the leader becomes the writer
		_, err = q.findLeader()
		check(t, errors.Join(err, strike(q, 6*time.Second), each(q.servers, (*server).ready)))
	}
	cancel()
	check(t, writers.Wait())

	for _, s := range q.servers {
		session := peer.Client(t, s.addr, 40*time.Second)
		for i, want := range acknowledged {
			check(t, checkCount(session, fmt.Sprint("/writer", i), want))
		}
		if s.hquorum.Said("checksum") || s.exits.Load() > 0 {
			t.Errorf("%s has found damage or has exited; want neither", s.dir)
		}
	}
	t.Logf("%d writes were acknowledged", len(slices.Concat(acknowledged...)))
}

// count creates sequential znodes with rising numbers until ctx ends. It tries each number once.
func count(ctx context.Context, session *zk.Conn, parent string) (acknowledged []int, err error) {
	for n := 0; ctx.Err() == nil; n++ {
		_, err = session.Create(fmt.Sprintf("%s/%d-", parent, n), nil, zk.FlagSequence, zk.WorldACL(zk.PermAll))
		if err == nil {
			acknowledged = append(acknowledged, n)
		}
	}
	if len(acknowledged) == 0 {
		return nil, fmt.Errorf("no write under %s succeeded: %w", parent, err)
	}
	return acknowledged, nil
}

// checkCount checks that the numbers were stored in order and at most once, and that none of want is missing.
func checkCount(session *zk.Conn, parent string, want []int) error {
	names, _, err := session.Children(parent)
	if err != nil {
		return err
	}
	const digits = 10
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(a[len(a)-digits:], b[len(b)-digits:]) })
	last := -1
	for _, name := range names {
		n, err := strconv.Atoi(name[:len(name)-digits-1])
		if err != nil || n <= last {
			return fmt.Errorf("%s has %s after number %d; want a higher one", parent, name, last)
		}
		if len(want) > 0 && want[0] == n {
			want = want[1:]
		}
		last = n
	}
	if len(want) > 0 {
		return fmt.Errorf("%s lacks the acknowledged number %d", parent, want[0])
	}
	return nil
}
