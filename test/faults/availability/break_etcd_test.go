//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// hungDisks stalls all disks for longer than any session timeout. The servers may take a while to notice the stall.
// From then on, the sessions' timeouts must stop running.
func (s *injection) hungDisks() error {
	const notice = 3500 * time.Millisecond
	d := s.hold + maxTimeout
	s.rec.Do(func(_ judge.Seq, at time.Duration) {
		h := s.rec.History()
		h.Unserved = append(h.Unserved, judge.Span{From: at + notice, To: at + d - time.Second})
	})
	return s.inject(stalled, s.voters, d)
}

// shrunkAndFull moves some etcd members to small disks, and then fills those disks.
func shrunkAndFull(q *site, who []*server, d time.Duration) error {
	err := shrinkDisks(who, smallDisk)
	if err != nil {
		return err
	}
	err = fillDisks(who)
	if err != nil {
		return err
	}
	who[0].growDatabase(q.t.Context())
	return fullDisk(q, who, d)
}

// growDatabase writes to an etcd until a write fails, or until its file must have grown. It bypasses hquorum, because
// package judge has to know about every znode.
func (s *server) growDatabase(ctx context.Context) {
	var err error
	for i := 0; i < largeWrites && err == nil; i++ {
		within, cancel := context.WithTimeout(ctx, 3*time.Second)
		_, err = s.etcd.Put(within, fmt.Sprint("ballast-", i), string(make([]byte, largeBytes)))
		cancel()
	}
}

func (s *injection) moveLeader(ctx context.Context) error {
	for began := time.Now(); time.Since(began) < s.hold; time.Sleep(500 * ms) {
		from, _, err := s.currentLeader()
		if err != nil {
			return err
		}
		within, cancel := context.WithTimeout(ctx, 2*time.Second)
		_, err = from.etcd.MoveLeader(within, pick(s.rng, without(s.voters, from)).id(ctx))
		cancel()
		if err == nil {
			s.hits++
		}
	}
	return nil
}

// delayMembers adds latency to the network between the etcd members.
func (s *injection) delayMembers(ctx context.Context) error {
	stop, err := s.lab.Delay(2 * slowLink.Delay)
	if err != nil {
		return err
	}
	began := time.Now()
	_, _ = s.truth.committed(ctx) // only its duration matters
	s.hits += int64(time.Since(began) / slowLink.Delay)
	time.Sleep(s.hold)
	return stop()
}

// clientValue matches what the clients write: a name, a dash and a number.
var clientValue = regexp.MustCompile(`[prw][1-3][a-c]?-[0-9]`)

// flipBits flips a bit in each value in a follower's database. Then it restarts a server that can reach
// only that member, and reconnects it to the others after a while. Finally it replaces the member.
func (s *injection) flipBits(ctx context.Context) error {
	m, x := s.followers()[0], s.oneServer()
	damage := func(p *peer.Process) error {
		name, err := filepath.Join(m.dir, "data", "member", "snap", "db"), p.Kill()
		db, readErr := os.ReadFile(name)
		for _, at := range clientValue.FindAllIndex(db, -1) {
			db[at[1]-1] ^= 1
			s.hits++
		}
		time.Sleep(500 * ms) // lets the recorded history catch up from the other members
		return errors.Join(err, readErr, os.WriteFile(name, db, 0o600))
	}
	err := x.restart(func(p *peer.Process) error {
		err := errors.Join(p.Kill(), m.restart(damage), m.ready())
		for _, other := range without(s.voters, m) {
			x.back[other.index].Set(link.Rule{Reset: true})
		}
		return err
	})
	time.Sleep(s.hold)
	for _, l := range x.back {
		l.Heal()
	}
	err = errors.Join(err, x.ready())
	time.Sleep(s.hold / 2)
	return errors.Join(err, s.replaceMember(ctx))
}
