package instance

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Replaced reports whether another etcd has taken the place of the one that the server started on.
func (s *Instance) Replaced() bool { return errors.Is(s.Backend.Trouble(), fault.ErrReplaced) }

// AwaitEnd returns why the server needs a restart, as soon as it does. It returns nil when ctx ends. An outage that
// can pass by itself is no such reason.
func (s *Instance) AwaitEnd(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.Backend.Done():
			return s.Backend.Err()
		case <-tick.C:
		}
		if why := s.Retired(); why != nil {
			return why
		}
		if s.Replaced() {
			return fault.ErrReplaced
		}
	}
}
