package embedded

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/files"
)

// pollInterval is the time between two checks of a state in etcd that has no notification. It is much shorter than the
// pause between two snapshots for the same member, which lasts until the next heartbeat.
const pollInterval = 10 * time.Millisecond

// defragmentation keeps a defragmentation and a raft snapshot from running at the same time.
//
// etcd locks the database for a defragmentation, and then waits for all read transactions. A snapshot's read
// transaction lasts for the whole transfer, and until Config.MaySend has read the database. So the two would deadlock.
// etcd's lock keeps new snapshots out. With that lock held, a hook checks for an earlier snapshot, and aborts the
// defragmentation if there is one.
type defragmentation struct {
	file atomic.Pointer[bbolt.DB] // the one that is about to be defragmented
}

// readers counts the file's read transactions, apart from the one that etcd always keeps. It is -1 for a closed file.
func (d *defragmentation) readers() int { return d.file.Load().Stats().OpenTxN - 1 }

// mayProceed is the hook. It runs while etcd holds all locks of the database, and has not changed anything yet.
func (d *defragmentation) mayProceed() bool { return d.readers() == 0 }

// defragment copies the database without its free pages. It first waits, without a lock, until no snapshot is open.
// ctx bounds only that wait. It must not be called concurrently.
func (s *Server) defragment(ctx context.Context) error {
	for {
		s.defragmentation.file.Store(s.file())
		for waits := true; waits; waits = s.defragmentation.readers() > 0 {
			if err := timeouts.Sleep(ctx, pollInterval); err != nil {
				return err
			}
		}
		if err := s.tryDefragment(); !errors.Is(err, errBackedOut) {
			return err
		}
	}
}

var errBackedOut = errors.New("a snapshot was opened before the database was locked")

// tryDefragment defragments, unless the hook aborts it.
func (s *Server) tryDefragment() error {
	ended := make(chan error, 1)
	go func() {
		defer close(ended) // the hook ends this goroutine, and etcd's deferred calls release the locks
		ended <- s.server.Defragment()
	}()
	if err, returned := <-ended; returned {
		return err
	}
	dir := filepath.Dir(files.DatabaseFile(s.etcd.Config().Dir))
	copies, _ := fs.Glob(os.DirFS(dir), copyPrefix+"*") // the pattern is valid
	for _, name := range copies {
		_ = os.Remove(filepath.Join(dir, name)) // otherwise etcd does that at its next start
	}
	return cmp.Or(s.crashes.firstCrash(), errBackedOut)
}

// file returns the open bbolt database. etcd exposes it only through a snapshot.
func (s *Server) file() *bbolt.DB {
	s.commits.mu.Lock() // taking a snapshot commits
	defer s.commits.mu.Unlock()
	snapshot := s.server.Backend().Snapshot()
	defer snapshot.Close()
	return snapshot.(interface{ DB() *bbolt.DB }).DB()
}
