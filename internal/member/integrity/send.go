package integrity

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

const (
	// snapshotCheckTimeout is less than the 5 s that the receiver of a raft snapshot waits.
	snapshotCheckTimeout = 3 * time.Second
	// sendCheckLife bounds a check that has outlasted its snapshot, and the use of its result.
	sendCheckLife = 15 * time.Minute
)

// MaySend reports whether s has verified its database, and may send it to another member. Use it as
// embedded.Config.MaySend.
func (c *Checker) MaySend(s *embedded.Server) bool {
	check := func(ctx context.Context) error { return c.checkSums(ctx, s) }
	return c.sending.passes(check, time.After(snapshotCheckTimeout))
}

// sendCheck lets a check go on after its snapshot was refused. Raft sends the snapshot again, and a later attempt uses
// the result, so even a large database gets through.
type sendCheck struct {
	mu     sync.Mutex
	result chan error // nil unless a check is running, or its result is unused
	began  time.Time
}

// passes reports whether a check succeeds before timeout fires. Each result is used once.
func (c *sendCheck) passes(check func(context.Context) error, timeout <-chan time.Time) bool {
	if !c.mu.TryLock() { // another receiver has its turn
		return false
	}
	defer c.mu.Unlock()
	if c.result == nil || time.Since(c.began) > sendCheckLife {
		result := make(chan error, 1)
		c.result, c.began = result, time.Now()
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), sendCheckLife)
			defer cancel()
			result <- check(ctx)
		}()
	}
	select {
	case err := <-c.result:
		c.result = nil
		return err == nil
	case <-timeout:
		return false
	}
}
