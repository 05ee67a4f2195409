package monitor

import (
	"context"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// Watchers lists which session watches which path.
type Watchers struct {
	apitypes.Completeness
	DataOnly bool               `json:"dataOnly,omitempty" doc:"a ZooKeeper omits watches of children, and all kinds"`
	Total    int                `json:"total" doc:"all rows that match"`
	Rows     []hbasemodel.Watch `json:"rows" doc:"by path, and then by session"`
	Next     string             `json:"next,omitempty" doc:"pass it as after= to get the following page"`
}

// Limits returns a sentence about the watches that the quorum does not list, or "" if it lists all.
func (w *Watchers) Limits() string {
	if !w.DataOnly {
		return ""
	}
	return "ZooKeeper lists no watches of children, and does not say which ones are recursive."
}

// Watchers lists the watches of all members' clients. It returns the same errors as Znode, but the path need not exist.
func (l *Monitor) Watchers(ctx context.Context, f hbasemodel.WatchFilter) (*Watchers, error) {
	if err := f.Validate(); err != nil {
		return nil, err
	}
	own, completeness, err := ask(ctx, l, func(ctx context.Context) (hbasemodel.WatchList, error) {
		return sourceapi.ListWatches(ctx, l.o.Quorum, f)
	})
	if err != nil {
		return nil, err
	}
	w := &Watchers{Completeness: completeness, Rows: []hbasemodel.Watch{}}
	if !completeness.Told {
		return w, nil
	}
	if err := l.checkACLs(ctx).refuseUnlisted(f.Path); err != nil {
		return nil, err
	}
	w.Rows, w.Missing, w.DataOnly = append(w.Rows, own.Rows...), own.Missing, own.DataOnly
	if l.o.PeerStatus != nil {
		others, missing := l.o.PeerStatus.Watchers(ctx, f)
		w.Rows, w.Missing = append(w.Rows, others...), missing
	}
	slices.SortFunc(w.Rows, sourceapi.CompareWatches)
	// A session that moves has two connections for a moment.
	w.Rows = slices.CompactFunc(w.Rows, func(a, b hbasemodel.Watch) bool { return sourceapi.CompareWatches(a, b) == 0 })
	// A member that hangs has used up ctx, and ACLs that cannot be read would hide every row.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), aclTimeout)
	defer cancel()
	w.Rows = withhold(l.checkACLs(ctx), &w.Completeness, w.Rows, func(w hbasemodel.Watch) string { return w.Path })
	w.Total = len(w.Rows)
	return w, nil
}
