package embedded

import (
	"reflect"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// Raft's log makes a write durable. A commit of the database takes two more flushes, during which etcd applies nothing.
// So the slower a member's disk is, the less often it commits.
const (
	flushesPerCommit  = 100
	minCommitInterval = 100 * time.Millisecond // etcd's default
	maxCommitInterval = time.Minute            // enforced by etcd's own timer
)

// committer holds the state of commitRegularly.
type committer struct {
	flush func() time.Duration
	mu    sync.Mutex // held during a commit
}

// commitRegularly commits the database until s stops. It commits a membership change without the usual delay, because
// package files does not replay those from the WAL.
func (s *Server) commitRegularly() {
	var (
		index   uint64
		members []bootstrap.Member
		last    time.Time
	)
	for timer := time.NewTimer(minCommitInterval); ; timer.Reset(minCommitInterval) {
		select {
		case <-s.server.StoppingNotify():
			return
		case <-timer.C:
		}
		due := time.Since(last) >= flushesPerCommit*s.commits.flush()
		if s.Applied() != index && (due || !reflect.DeepEqual(s.Members(), members)) {
			index, members = s.Applied(), s.Members()
			s.commit()
			last = time.Now()
		}
	}
}

func (s *Server) commit() {
	s.commits.mu.Lock()
	defer s.commits.mu.Unlock()
	s.server.Backend().ForceCommit()
}

// await is a hook that runs before etcd closes a database that a snapshot from the leader has replaced. It waits for
// the current commit to end, because a commit on a closed database would be fatal.
func (c *committer) await() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return true
}
