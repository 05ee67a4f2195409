//go:build linux

package availability

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
)

// aftermath is how long the effects of a fault, such as elections and back-offs, may last.
const aftermath = 3 * time.Second

// releaseReplies adds the replies that clients have received to the record, as soon as t holds everything that was
// committed before them. It runs until ctx ends.
func releaseReplies(ctx context.Context, r *recorded.Recorder, t *truth) {
	for {
		select {
		case <-r.HeldSignal():
		case <-ctx.Done():
			return
		}
		for n := r.HeldCount(); n > 0; n = r.HeldCount() {
			if t.catchUp(ctx) != nil {
				return
			}
			r.Release(n)
			_ = timeouts.Sleep(ctx, 3*time.Millisecond)
		}
	}
}
