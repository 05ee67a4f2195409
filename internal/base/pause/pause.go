// Package pause provides a sleep that a context can interrupt.
package pause

import (
	"context"
	"time"
)

// For waits for d and returns nil, or returns the error of ctx if ctx ends first.
func For(ctx context.Context, d time.Duration) error {
	if d <= 0 { // timers that are due at once can crash the race detector under synctest (golang/go#78156)
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}
