package monitor

import (
	"context"

	"github.com/hquorum/hquorum/internal/monitor/regions"
)

// UseLocators makes a answer the look-ups of l and its views. Call it before l is served. The caller closes a.
func (l *Monitor) UseLocators(a *regions.Pool) { l.atlas.Store(a) }

// Locators returns what answers look-ups for the reader of l, or nil if nothing does.
func (l *Monitor) Locators() *regions.Pool { return l.atlas.Load().For(l.model) }

// WantVerdict says that somebody cares for the verdict, so that Run starts Options.Checks.
func (l *Monitor) WantVerdict() { l.wantOnce.Do(func() { close(l.wanted) }) }

// checkIfWanted runs Options.Checks from the first call of WantVerdict until ctx ends.
func (l *Monitor) checkIfWanted(ctx context.Context) {
	select {
	case <-l.wanted:
		l.o.Checks(ctx, l.whole)
	case <-ctx.Done():
	}
}
