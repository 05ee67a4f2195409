package move

import (
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestSecondCopyLosesNothing makes three hquorum servers on one etcd copy a ZooKeeper's tree again, in two
// cases: when all of them were away for longer than the leader keeps its changes, and after a move
// back to ZooKeeper. One server copies, and all carry on. The moves that follow lose nothing.
func TestSecondCopyLosesNothing(t *testing.T) {
	suite.In(t, suite.Move)
	logLine := func(line string) { t.Log(line) }
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Progress: logLine})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Version: peer.OldZooKeeper})
	withCounters(t, z, func([]*counter) {
		all := joinAll(t, z, etcd)
		for _, m := range all {
			if err := m.Signal(syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
		}
		killLeader(t, z) // otherwise the changes would wait in the open connection
		poll.Until(t, time.Minute, "the ZooKeepers to serve", func() bool {
			return checkServes(z.servers[0].Addr()) == nil
		})
		churn(t, z.servers[0].Addr(), 1)
		for _, m := range all {
			if err := m.Signal(syscall.SIGCONT); err != nil {
				t.Fatal(err)
			}
		}
		moveAfterRecopy(t, z, all)
		if err := all[0].Leave(t.Context(), z.servers, logLine, all[1:]...); err != nil {
			t.Fatal(err)
		}
		moveAfterRecopy(t, z, joinAll(t, z, etcd))
	})
}

// joinAll starts one hquorum server for each ZooKeeper server's address.
func joinAll(t *testing.T, z *zookeepers, etcd *peer.Etcd) []*peer.Hquorum {
	t.Helper()
	all, err := peer.StartHquorums(t.Context(), len(z.servers), peer.HquorumOptions{
		Join: z.addresses(), EtcdEndpoints: []string{etcd.Endpoint()}, Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all {
		peer.Own(t, m)
	}
	return all
}

// moveAfterRecopy waits until one server has copied the tree again, and runs the move on a server that has not.
func moveAfterRecopy(t *testing.T, z *zookeepers, all []*peer.Hquorum) {
	t.Helper()
	var mover *peer.Hquorum
	poll.Until(t, time.Minute, "the copy to be made again", func() bool {
		copied := 0
		for _, m := range all {
			if m.Said("copying the whole tree again") {
				copied++
			} else {
				mover = m
			}
		}
		return copied > 0
	})
	if mover == nil {
		t.Fatal("each of them has copied the tree")
	}
	poll.Until(t, time.Minute, "the copy to be up to date", func() bool { return readyToMove(t, mover) })
	if err := mover.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second) // let the clients continue
	for _, m := range all {
		if !m.Alive() {
			t.Errorf("%s has ended", m.Addr())
		}
		if err := checkServes(m.Addr()); err != nil {
			t.Errorf("%s does not serve: %v", m.Addr(), err)
		}
	}
}

// checkServes opens and closes a session.
func checkServes(addr string) error {
	c, err := former.Connect(addr, former.Session{Timeout: timeout}, 0)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Do(wire.Op{Code: wire.CloseSession})
	return err
}
