package dashboard

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
)

// watchesPerPage is how many rows a list of watches shows at once.
const watchesPerPage = 20

// watchCounts is a page of the watched znodes.
type watchCounts struct {
	*apitypes.Watches
	Rows   []hbasemodel.PathCount
	Paging paging
}

// Watches counts the watches, the znodes with the most first.
func (v *pageView) Watches() (watchCounts, error) {
	w, err := answered(v.board.l.Watches(v.ctx))
	if err != nil {
		return watchCounts{}, err
	}
	most := func(a, b hbasemodel.PathCount) int { return b.Count - a.Count }
	rows, p := pagedBy(v, "watches", watchesPerPage, slices.SortedStableFunc(slices.Values(w.ByPath), most), nil)
	return watchCounts{w, rows, p}, nil
}

// watchList is a page of watches.
type watchList struct {
	*monitor.Watchers
	Rows   []hbasemodel.Watch
	Paging paging
	// Sessions are those whose watches are listed. It is empty for the watchers of a znode.
	Sessions []hbasemodel.SessionID
}

// SessionWatches returns the watches of the sessions that the filter matches, or nil if there is no filter.
func (v *pageView) SessionWatches() (*watchList, error) {
	if v.sought() == "" && v.Ask("role") == "" {
		return nil, nil
	}
	all, err := v.sessions()
	if err != nil || !all.Told {
		return nil, err
	}
	var f hbasemodel.WatchFilter
	for _, s := range all.Rows {
		if v.matchesSession(s) {
			f.Sessions = append(f.Sessions, s.ID)
		}
	}
	if len(f.Sessions) == 0 {
		return &watchList{Watchers: &monitor.Watchers{Completeness: apitypes.Completeness{Told: true}}}, nil
	}
	return v.watchList(f)
}

// Watchers returns the sessions that watch the open znode.
func (v *pageView) Watchers() (*watchList, error) {
	return v.watchList(hbasemodel.WatchFilter{Path: v.ZnodePath()})
}

func (v *pageView) watchList(f hbasemodel.WatchFilter) (*watchList, error) {
	fresh := func(context.Context) (*sync.Map, error) { return new(sync.Map), nil }
	byFilter, _ := v.board.answers.watchers.get(v, freshSessions, fresh) // cannot fail
	entry, _ := byFilter.LoadOrStore(fmt.Sprint(f), &cached[*monitor.Watchers]{})
	ask := func(ctx context.Context) (*monitor.Watchers, error) { return v.board.l.Watchers(ctx, f) }
	w, err := answered(entry.(*cached[*monitor.Watchers]).get(v, freshSessions, ask))
	if err != nil {
		return nil, err
	}
	rows, p := pagedBy(v, "watches", watchesPerPage, w.Rows, nil)
	return &watchList{w, rows, p, f.Sessions}, nil
}
