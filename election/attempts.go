package election

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

const (
	minRetryDelay = 10 * time.Millisecond
	maxRetryDelay = time.Second
)

// attempts is an iterator for retry loops. It yields at once, and then after delays that double, until ctx ends.
func attempts(ctx context.Context) func(yield func() bool) {
	return func(yield func() bool) {
		wait := time.Duration(0)
		for timeouts.Sleep(ctx, wait) == nil && yield() {
			wait = min(max(2*wait, minRetryDelay), maxRetryDelay)
		}
	}
}
