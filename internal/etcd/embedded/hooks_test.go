package embedded

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// A member may crash while it sends its database, because another check has just found damage. Its data can then no
// longer be read, and the snapshot must not be completed unverified.
func TestCrashedMemberCompletesNoSnapshot(t *testing.T) {
	e, err := Start(Config{Dir: t.TempDir(), UnsafeNoSync: true,
		MaySend: func(*Server) bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	defer e.etcd.Close()
	completes := func() bool {
		done := make(chan bool, 1)
		go func() {
			defer close(done)
			e.etcd.GetLogger().Info(snapshotSent)
			done <- true
		}()
		return <-done
	}
	if !completes() {
		t.Error("an intact member held its snapshot back; want it completed")
	}
	e.crashes.report(fault.Crash{Reason: "the stored data is damaged"})
	if completes() {
		t.Error("a crashed member completed its snapshot; want it held back")
	}
}

// A check may outlast the receiver's timeout. The leader must then release the snapshot, or it could neither reuse
// pages nor defragment.
func TestLateSnapshotIsReleased(t *testing.T) {
	suite.In(t, suite.Quick) // not Race: when a transfer breaks, etcd's exactReadCloser races on its count of bytes
	t.Parallel()
	leader := startSlowMember(t, nil)
	var attempts atomic.Int32
	again := make(chan struct{})
	leader.check = func() {
		if attempts.Add(1) == 2 {
			close(again)
		}
		<-again
	}
	leader.port.Start()
	leader.put(clusterEntries + 200)
	m := startSlowMember(t, leader)
	m.port.Config.ReadTimeout = 2 * time.Second
	m.port.Start()
	poll.Until(t, time.Minute, "the second snapshot", func() bool { return m.Revision() == leader.Revision() })
	leader.must(leader.defragment(t.Context()))
}
