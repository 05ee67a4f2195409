package web

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

// recall gives the present lookout what the history knows about the time before this server started at began. It
// returns when it is done, or when ctx ends.
func (m *pastViews) recall(ctx context.Context, began time.Time) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	for ; ctx.Err() == nil; _ = timeouts.Sleep(ctx, 50*time.Millisecond) {
		runs, err := history.Runs(m.o.Dir, began)
		if _, seen := m.present.Model().Observed(); err != nil || !seen || len(runs) == 0 {
			continue
		}
		if before, err := m.read(ctx, moment{Point: replay.Point{Time: runs[0].Since}}); err == nil {
			m.present.Recall(before.lookout)
			before.end()
		}
		return
	}
}
