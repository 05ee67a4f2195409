package embedded_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// A file is worth a defragmentation from due bytes on.
const quota, due = 16 << 20, 12 << 20

// testMember is a complete member whose database a test can lock.
type testMember struct {
	*member.Server
	t     *testing.T
	close func() error
}

// startThree returns the leader first.
func startThree(t *testing.T) []*testMember {
	suite.In(t, suite.Sample, suite.LongRace)
	t.Parallel()
	shared := certstest.Write(t, t.TempDir(), "secret", peers.NewSecret())
	var cluster []string
	for i := range 3 {
		cluster = append(cluster, fmt.Sprintf("n%d=%s", i, porttest.Address(t)))
	}
	all := make([]*testMember, len(cluster))
	var starting errgroup.Group
	for i := range all {
		c := member.Config{
			Dir: datadir.Dir{Path: t.TempDir(), Listed: 3}, UnsafeNoSync: true, Quota: quota, Turn: 3 * time.Second,
			Member: peers.Options{Name: fmt.Sprint("n", i), List: cluster, SecretFile: shared},
		}
		starting.Go(func() error {
			s, err := member.Start(t.Context(), c)
			if err == nil {
				all[i] = &testMember{s, t, sync.OnceValue(s.Close)}
				t.Cleanup(func() { _ = all[i].close() })
				err = s.AwaitVote(t.Context())
			}
			return err
		})
	}
	if err := starting.Wait(); err != nil {
		t.Fatal(err)
	}
	first := awaitLeader(t, all...)
	rest := slices.DeleteFunc(slices.Clone(all), func(m *testMember) bool { return m == first })
	return append([]*testMember{first}, rest...)
}

func awaitLeader(t *testing.T, among ...*testMember) *testMember {
	t.Helper()
	i := -1
	poll.Until(t, time.Minute, "a leader", func() bool {
		i = slices.IndexFunc(among, func(m *testMember) bool { return m.Etcd.Leads() })
		return i >= 0
	})
	return among[i]
}

// lock locks the database as a commit does that never ends.
func (m *testMember) lock() (unlock func()) {
	reads := embedded.DatabaseOf(m.Etcd.KV()).ReadTx().(sync.Locker)
	reads.Lock()
	unlock = sync.OnceFunc(reads.Unlock)
	m.t.Cleanup(unlock)
	return unlock
}

func (m *testMember) put(key string, bytes int) {
	m.t.Helper()
	poll.UntilNil(m.t, time.Minute, "a write", func() error {
		ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Second)
		defer cancel()
		_, err := m.Etcd.KV().Put(ctx, &pb.PutRequest{Key: []byte(key), Value: make([]byte, bytes)})
		return err
	})
}

// The lock is so new that the member's handshake does not show it, as with an older release whose handshake never does.
func TestLockedMemberIsNoHeir(t *testing.T) {
	all := startThree(t)
	leader, locked, sound := all[0], all[1], all[2]
	locked.lock()
	for range 4 { // the two pass it back and forth
		term := leader.Etcd.Term()
		resign := leader.Poller.Quorum.Resign
		poll.Until(t, time.Minute, "a handover", func() bool { resign(); return !leader.Etcd.Leads() })
		if successor := awaitLeader(t, locked, sound); successor == locked && successor.Etcd.Term() == term+1 {
			t.Fatal("the locked member leads; want the sound one")
		}
		leader, sound = sound, leader
		awaitLeader(t, leader)
	}
	began := time.Now()
	if err := leader.close(); err != nil {
		t.Fatal(err)
	}
	if inTime := time.Since(began) < time.Second; inTime && !sound.Etcd.Leads() {
		t.Errorf("after a stop, %s leads; want the sound member, %s", sound.Etcd.Leader(), sound.Etcd.ID())
	}
}

func TestLeaderStopsWithoutASuccessor(t *testing.T) {
	all := startThree(t)
	term := all[0].Etcd.Term()
	all[1].lock()
	all[2].lock()
	if err := all[0].close(); err != nil || all[0].Etcd.Term() != term {
		t.Errorf("Close() = %v in term %d; want it to stop as the leader of term %d", err, all[0].Etcd.Term(), term)
	}
}

func TestLockedLeaderHandsOver(t *testing.T) {
	all := startThree(t)
	all[0].lock()
	awaitLeader(t, all[1:]...).put("small", 1)
}

func TestDefragmentationWaitsForLockedMember(t *testing.T) {
	all := startThree(t)
	leader, sound := all[0], all[:2]
	unlock := all[2].lock()
	sizes := func() (least, most, inUse int64) {
		var all []int64
		for _, m := range sound {
			embedded.DatabaseOf(m.Etcd.KV()).ForceCommit()
			size, used, _ := m.Etcd.Database()
			all, inUse = append(all, size), max(inUse, used)
		}
		return slices.Min(all), slices.Max(all), inUse
	}
	for size := int64(0); size < due; size, _, _ = sizes() {
		leader.put(fmt.Sprint("large", size, time.Now()), 100<<10)
	}
	poll.UntilNil(t, time.Minute, "the deletion", func() error {
		large := &pb.DeleteRangeRequest{Key: []byte("l"), RangeEnd: []byte("m")}
		_, err := leader.Etcd.KV().DeleteRange(t.Context(), large)
		return err
	})
	poll.Until(t, time.Minute, "a file that is mostly free", func() bool {
		leader.put("small", 1)
		_, _ = leader.Etcd.KV().Compact(t.Context(), &pb.CompactionRequest{Revision: leader.Etcd.Revision()})
		_, _, inUse := sizes()
		return inUse < due/2
	})
	round := time.Now().Add(10 * time.Second)
	poll.Until(t, time.Minute, "a round of turns", func() bool {
		leader.put("small", 1)
		return time.Now().After(round)
	})
	if size, _, _ := sizes(); size < due {
		t.Fatalf("a file has shrunk to %d bytes; want no defragmentation beside a locked member", size)
	}
	unlock()
	poll.Until(t, time.Minute, "both to defragment", func() bool { _, size, _ := sizes(); return size < due/2 })
}
