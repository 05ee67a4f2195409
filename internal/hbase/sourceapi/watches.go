package sourceapi

import (
	"cmp"
	"context"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// CompareWatches orders watches by path, and then by session.
func CompareWatches(a, b hbasemodel.Watch) int {
	return cmp.Or(strings.Compare(a.Path, b.Path), cmp.Compare(uint64(a.Session), uint64(b.Session)))
}

// WatchLister is a quorum that lists the watches of its clients.
type WatchLister interface {
	ListWatches(ctx context.Context, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error)
}

// ListWatches returns the watches of q's clients. If q can only count them, and there are any, the error matches
// hbasemodel.ErrNotTold.
func ListWatches(ctx context.Context, q hbasemodel.Quorum, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error) {
	if lister, is := q.(WatchLister); is {
		return lister.ListWatches(ctx, f)
	}
	counts, err := q.Watches(ctx)
	if err == nil && counts.Total > 0 {
		err = hbasemodel.ErrNotTold
	}
	return hbasemodel.WatchList{DataOnly: true}, err
}
