package monitor

import (
	"context"

	"github.com/hquorum/hquorum/internal/monitor/regions"
)

// UseAtlas makes a answer the look-ups of l and its views. Call it before l is served. The caller closes a.
func (l *Lookout) UseAtlas(a *regions.Atlas) { l.atlas.Store(a) }

// Atlas returns what answers look-ups for the reader of l, or nil if nothing does.
func (l *Lookout) Atlas() *regions.Atlas { return l.atlas.Load().For(l.model) }

// WantVerdict says that somebody cares for the verdict, so that Run starts Options.Checks.
func (l *Lookout) WantVerdict() { l.wantOnce.Do(func() { close(l.wanted) }) }

// checkIfWanted runs Options.Checks from the first call of WantVerdict until ctx ends.
func (l *Lookout) checkIfWanted(ctx context.Context) {
	select {
	case <-l.wanted:
		l.o.Checks(ctx, l.whole)
	case <-ctx.Done():
	}
}
