package shimsource

import (
	"cmp"
	"context"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

var watchKinds = map[watch.Kind]string{
	watch.Data: "data", watch.Children: "children", watch.Persistent: "persistent", watch.Recursive: "recursive",
}

// ListWatches implements sourceapi.WatchLister.
func (s *Source) ListWatches(ctx context.Context, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error) {
	if err := cmp.Or(f.Validate(), s.health(ctx)); err != nil {
		return hbasemodel.WatchList{}, err
	}
	var sessions []znode.SessionID
	for _, id := range f.Sessions {
		sessions = append(sessions, znode.SessionID(id))
	}
	var all []hbasemodel.Watch
	for _, w := range s.server.ListWatches(sessions, znode.Path(f.Path)) {
		row := hbasemodel.Watch{Path: string(w.Path), Session: hbasemodel.SessionID(w.Session)}
		for _, k := range w.Kinds {
			row.Kinds = append(row.Kinds, watchKinds[k])
		}
		all = append(all, row)
	}
	return hbasemodel.WatchList{Rows: all}, nil
}
