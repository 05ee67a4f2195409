package member

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

const (
	// slowSendCheck is less than the 5 s that the receiver of a raft snapshot waits.
	slowSendCheck = 3 * time.Second
	// sendCheckDelay is the pause after a check that has failed.
	sendCheckDelay = 3 * time.Second
	// sendCheckLife bounds a check, and the use of a slow one's result.
	sendCheckLife = 15 * time.Minute
)

// MaySend waits until s has verified its database, and may send it to another member. It returns false only if s stops,
// as it does for damage. Use it as embedded.Config.MaySend.
func (c *integrityChecker) MaySend(s *embedded.Server) bool {
	return c.sending.await(s.Stopped(), func() error {
		ctx, cancel := context.WithTimeout(context.Background(), sendCheckLife)
		defer cancel()
		return c.checkSums(ctx, s)
	})
}

// sendCheck remembers a check that may have outlasted its receiver. Raft sends the snapshot again, and that attempt
// uses the result, so even a large database gets through.
type sendCheck struct {
	mu         sync.Mutex
	validUntil time.Time
}

// await repeats check until it succeeds. It returns false if stopped is closed first.
func (c *sendCheck) await(stopped <-chan struct{}, check func() error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for began := time.Now(); began.After(c.validUntil); began = time.Now() {
		err := check()
		if err == nil {
			if time.Since(began) >= slowSendCheck {
				c.validUntil = began.Add(sendCheckLife)
			}
			break
		}
		select {
		case <-stopped:
			return false
		case <-time.After(sendCheckDelay):
		}
	}
	return true
}
