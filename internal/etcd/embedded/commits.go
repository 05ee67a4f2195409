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
	maxCommitInterval = time.Minute            // etcd's own timer keeps this
)

// commits is the state of commitRegularly.
type commits struct {
	flush func() time.Duration
	mu    sync.Mutex // held during a commit
}

// commitRegularly runs until s stops. A change of the members does not wait, because package files does not replay it.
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

// await keeps a database that the leader's has replaced open until the current commit has ended. A commit after it is
// closed would be fatal.
func (c *commits) await() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return true
}
