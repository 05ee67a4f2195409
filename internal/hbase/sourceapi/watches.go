// Package watching says which session watches which path. hbasemodel.Watches only counts that.
//
// The source of truth is ZooKeeper's WatchManager, and its four-letter word wchc.
package sourceapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/shim/znode"
)

// Watch is all that one session watches at one path.
type Watch struct {
	Path    string               `json:"path"`
	Session hbasemodel.SessionID `json:"session"`
	Kinds   []string             `json:"kinds,omitempty" enum:"data,children,persistent,recursive" doc:"if it is known"`
}

// CompareWatches orders watches by path, and then by session.
func CompareWatches(a, b Watch) int {
	return cmp.Or(strings.Compare(a.Path, b.Path), cmp.Compare(uint64(a.Session), uint64(b.Session)))
}

// WatchFilter selects watches. The zero value selects all.
type WatchFilter struct {
	// Sessions, unless it is empty, selects the watches of these sessions.
	Sessions []hbasemodel.SessionID
	// Path, unless it is empty, selects the watches at that path, and the recursive ones above it.
	Path string
}

// Validate returns an error that matches hbasemodel.ErrBadPath if the path is neither valid nor empty.
func (f WatchFilter) Validate() error {
	if err := znode.Path(cmp.Or(f.Path, "/")).Validate(); err != nil {
		return fmt.Errorf("%q: %w: %w", f.Path, hbasemodel.ErrBadPath, err)
	}
	return nil
}

// WatchList is an answer to a WatchFilter, in any order.
type WatchList struct {
	Rows []Watch
	// Missing names the servers that have not answered for their clients.
	Missing []string
	// DataOnly means that the rows come from wchc. That omits watches of children, and names no kinds.
	DataOnly bool
}

// WatchLister is a quorum that lists the watches of its own clients.
type WatchLister interface {
	ListWatches(ctx context.Context, f WatchFilter) ([]Watch, error)
}

// ListWatches returns the watches of q's clients. The error is that of q.Watches.
func ListWatches(ctx context.Context, q hbasemodel.Quorum, f WatchFilter) (WatchList, error) {
	if lister, is := q.(WatchLister); is {
		rows, err := lister.ListWatches(ctx, f)
		return WatchList{Rows: rows}, err
	}
	t := &Trace{filter: f, listing: WatchList{DataOnly: true}}
	counts, err := q.Watches(context.WithValue(ctx, traceKey{}, t))
	if err == nil && counts.Total > 0 && !t.used {
		err = hbasemodel.ErrNotTold
	}
	return t.listing, err
}

// Trace collects what a call of hbasemodel.Quorum.Watches reads. It travels in the context, as httptrace.ClientTrace
// does, so that a public Quorum needs no method with this package's types. A nil Trace collects nothing.
type Trace struct {
	filter  WatchFilter
	listing WatchList
	used    bool
}

type traceKey struct{}

// TraceOf returns the Trace of a call of Watches, or nil.
func TraceOf(ctx context.Context) *Trace {
	t, _ := ctx.Value(traceKey{}).(*Trace)
	return t
}

// Add reports a watch.
func (t *Trace) Add(id hbasemodel.SessionID, path string) {
	if t == nil {
		return
	}
	t.used = true
	if f := t.filter; cmp.Or(f.Path, path) == path && (len(f.Sessions) == 0 || slices.Contains(f.Sessions, id)) {
		t.listing.Rows = append(t.listing.Rows, Watch{Path: path, Session: id})
	}
}

// Miss reports a server that has not answered.
func (t *Trace) Miss(server string) {
	if t != nil {
		t.listing.Missing = append(t.listing.Missing, server)
	}
}
