// Package pause provides a sleep that a context can interrupt.
package timeouts

import (
	"context"
	"time"
)

// Sleep waits for d and returns nil, or returns the error of ctx if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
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
