package server

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// eachSecond calls f every second until ctx ends, and then one last time.
func eachSecond(ctx context.Context, f func()) {
	for ctx.Err() == nil {
		f()
		_ = timeouts.Sleep(ctx, time.Second) // the loop ends with ctx
	}
	f()
}
