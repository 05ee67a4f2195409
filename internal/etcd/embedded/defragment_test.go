package embedded

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// sender is a leader that has to send a new member its database. As in the product, the snapshot's check reads.
type sender struct {
	*slowMember
	checks  atomic.Int32 // how many have begun
	release func()       // lets them go on
}

func startSender(t *testing.T) *sender {
	s, released := &sender{slowMember: startSlowMember(t, nil)}, make(chan struct{})
	s.release = sync.OnceFunc(func() { close(released) })
	t.Cleanup(s.release)
	s.check = func() {
		s.checks.Add(1)
		<-released
		s.Revision()
	}
	s.port.Start()
	s.put(clusterEntries + 200)
	return s
}

func (s *sender) awaitChecks(n int32) {
	s.t.Helper()
	poll.Until(s.t, time.Minute, "a snapshot", func() bool { return s.checks.Load() >= n })
}

// copies returns the files into which etcd is defragmenting.
func (s *sender) copies() []string {
	found, err := filepath.Glob(files.DatabaseFile(s.etcd.Config().Dir) + ".tmp*")
	s.must(err)
	return found
}

func TestSnapshotBeforeDefragmentation(t *testing.T) {
	t.Parallel()
	leader := startSender(t)
	leader.defragmentation.file.Store(leader.file()) // it has seen no snapshot, and is about to lock the database
	m := startSlowMember(t, leader.slowMember)
	m.port.Start()
	leader.awaitChecks(1)

	if err := leader.tryDefragment(); !errors.Is(err, errBackedOut) || len(leader.copies()) > 0 {
		t.Fatalf("got %v, and the files %q; want it to back out, and to leave none", err, leader.copies())
	}
	leader.put(1)
	ctx, cancel := context.WithTimeout(t.Context(), 5*pollInterval)
	defer cancel()
	if err := leader.defragment(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("defragment() = %v; want it to wait for the snapshot", err)
	}

	waiting := make(chan error, 1)
	go func() { waiting <- leader.defragment(t.Context()) }()
	leader.put(10) // it holds no lock meanwhile
	leader.release()
	leader.must(<-waiting)
	poll.Until(t, time.Minute, "the member to catch up", func() bool { return m.Revision() == leader.Revision() })
}

func TestDefragmentationBeforeSnapshot(t *testing.T) {
	t.Parallel()
	leader := startSender(t)
	leader.release()
	leader.mute = true
	m := startSlowMember(t, leader.slowMember)
	m.port.Start()

	// A read in etcd's own transaction holds the defragmentation up just before its end, with all locks.
	leader.defragmentation.file.Store(leader.file())
	leader.commits.mu.Lock()
	poll.Until(t, time.Minute, "no reader", func() bool { return leader.defragmentation.readers() == 0 })
	read, ended := leader.server.Backend().ConcurrentReadTx(), make(chan error, 1)
	finish := sync.OnceFunc(func() { read.RUnlock(); leader.commits.mu.Unlock() })
	defer finish()
	go func() { ended <- leader.tryDefragment() }()
	poll.Until(t, time.Minute, "the locks", func() bool { return len(leader.copies()) > 0 })

	leader.server.MendPeer(1)
	for range 3 { // with each proposal, the leader has also had the member's earlier answers
		before := leader.Committed()
		poll.Until(t, time.Minute, "the member's proposal", func() bool {
			_ = m.proposeNothing(t.Context()) // the member cannot apply it yet
			return leader.Committed() > before
		})
	}
	if got := leader.checks.Load(); got > 0 {
		t.Fatalf("%d snapshots were sent during the defragmentation; want none", got)
	}
	finish()
	leader.must(<-ended)
	poll.Until(t, time.Minute, "the member to catch up", func() bool { return m.Revision() == leader.Revision() })
}

// The leader is the only voter, so it cannot pass the snapshots on to another.
func TestFullDatabaseIsRelievedBetweenSnapshots(t *testing.T) {
	suite.In(t, suite.Quick) // not Race, for the reason in TestLateSnapshotIsReleased
	t.Parallel()
	leader := startSender(t)
	maintenance := NewMaintenance(leader.Server, Others{}, 300*time.Millisecond, zerolog.Nop())
	maintenance.quota = 8 * mib
	for range 10 {
		_, err := leader.server.Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: make([]byte, mib)})
		leader.must(err)
	}
	m := startSlowMember(t, leader.slowMember)
	etcd := m.port.Config.Handler
	m.port.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsSnapshot(r) {
			etcd.ServeHTTP(w, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		w.WriteHeader(http.StatusInternalServerError)
	})
	m.port.Start()
	leader.awaitChecks(1)
	_, err := leader.server.Alarm(t.Context(), &pb.AlarmRequest{
		Action: pb.AlarmRequest_ACTIVATE, MemberID: parseID(leader.ID()), Alarm: pb.AlarmType_NOSPACE,
	})
	leader.must(err)

	var relieving sync.WaitGroup
	t.Cleanup(relieving.Wait)
	relieving.Go(func() {
		for timeouts.Sleep(t.Context(), pollInterval) == nil && len(maintenance.nospaceAlarms()) > 0 {
			maintenance.checkSpace(t.Context())
		}
	})
	poll.Until(t, time.Minute, "its turn", func() bool { return leader.defragmentation.file.Load() != nil })
	leader.release()
	poll.Until(t, time.Minute, "room", func() bool { return len(maintenance.nospaceAlarms()) == 0 })
	leader.put(1)
	leader.awaitChecks(leader.checks.Load() + 1) // the member still asks
}
