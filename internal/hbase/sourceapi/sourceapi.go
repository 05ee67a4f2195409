package sourceapi

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Historian is an hbasemodel.Quorum that keeps a history of changes.
type Historian interface {
	// Changes calls each for every matching change, in chronological order. It returns the time from which the history
	// is complete, which is of.Since or later.
	Changes(ctx context.Context, of ChangeFilter, each func(Change)) (since time.Time, err error)
	// Was sends the clusters' state at a time to sink, from Reset to Ready.
	Was(ctx context.Context, at time.Time, sink hbasemodel.Sink) error
}

// ChangeFilter selects the changes that Historian.Changes reports.
type ChangeFilter struct {
	// Path is the znode's path. Below includes its subtree.
	Path  string
	Below bool
	// Since is the time of the earliest changes to return.
	Since time.Time
}

// Change is what a transaction did to a znode.
type Change struct {
	Kind hbasemodel.ChangeKind
	Time time.Time
	Zxid int64
	// Session is the session that requested the change, or 0 if the quorum made it by itself.
	Session hbasemodel.SessionID
	// Address is the client's host:port, and User is its authenticated identity, such as digest:joe. They are empty if
	// the quorum does not record them.
	Address, User string
	// Before and After are the znode's states. Before is nil for a creation, and After for a deletion.
	Before, After *hbasemodel.Znode
	// Unlisted means that a client without a login could not list one of the znode's ancestors at that time.
	Unlisted bool
	// Owned is the client's ephemeral znode in HBase, such as rs/…, or nil if it had none.
	Owned *hbasemodel.Znode
	// Cause says why an ephemeral znode was deleted.
	Cause hbasemodel.Cause
	// Crashed means that the session expired because its process had died.
	Crashed bool
}

// Attributor is a Source that knows the authors of its recent transactions.
type Attributor interface {
	Author(zxid int64) (hbasemodel.Author, bool)
}

// Outages is a Historian that knows the gaps in its history.
type Outages interface {
	// Outages returns the outages from since up to the moment that is shown.
	Outages(since time.Time) ([]hbasemodel.Outage, error)
}

// Load holds the statistics of one server of the quorum, for up to a minute from At.
type Load struct {
	At time.Time
	// Requests is the number of requests per second, and Slow is the number of slow ones among them.
	Requests, Slow float64
	// SlowWrites counts the writes that took the quorum's store half a second or longer.
	SlowWrites int64
	// Leaders counts the changes of the store's leader. It is -1 if that is not known.
	Leaders int64
	// Refused counts the connections that a connection limit refused.
	Refused int64
	// Away is how long the server served no clients.
	Away time.Duration
}

// Loads is a Historian that knows how busy the quorum was.
type Loads interface {
	// Loads returns the loads from since up to the moment that is shown, the oldest first.
	Loads(since time.Time) ([]Load, error)
}

// TrafficRecorder is an hbasemodel.Quorum that records its clients' failed attempts.
type TrafficRecorder interface {
	hbasemodel.Quorum
	// Traffic returns those records. The error matches hbasemodel.ErrNotTold if they are not known.
	Traffic(ctx context.Context) (*hbasemodel.Traffic, error)
}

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

// WatchWalker is a quorum that can go through the watches of its clients without building a list.
type WatchWalker interface {
	// EachWatch calls found for each watch that f selects, in any order. found must not change Kinds.
	EachWatch(ctx context.Context, f hbasemodel.WatchFilter, found func(hbasemodel.Watch)) error
}

// EachWatch is like ListWatches, but passes the rows to found instead of returning them.
func EachWatch(
	ctx context.Context, q hbasemodel.Quorum, f hbasemodel.WatchFilter, found func(hbasemodel.Watch),
) (hbasemodel.WatchList, error) {
	if walker, is := q.(WatchWalker); is {
		return hbasemodel.WatchList{}, walker.EachWatch(ctx, f, found)
	}
	list, err := ListWatches(ctx, q, f)
	for _, w := range list.Rows {
		found(w)
	}
	list.Rows = nil
	return list, err
}

// WatchQuery asks for a page of watches, in the order of CompareWatches.
type WatchQuery struct {
	hbasemodel.WatchFilter
	// After is the last row of the previous page, or the zero value. Limit is the size of a page, or 0 for no limit.
	After hbasemodel.Watch
	Limit int
	// Visitor leaves out the watches whose paths a client without a login could not list.
	Visitor bool
}

// WatchPage is one member's answer to a WatchQuery.
type WatchPage struct {
	// Rows has one more than the limit if there are more.
	Rows []hbasemodel.Watch
	// Total counts the rows of all pages, and Hidden those that were left out for a visitor.
	Total, Hidden int
}

// RegionFilter selects the regions of a table, or else those on the servers with these full names.
type RegionFilter struct {
	Table   string
	Servers []string
}

// Select returns the matching regions, those of each server the busiest first. It returns nil if the reports, which may
// be nil, do not have the regions, or have none of the servers.
func (f RegionFilter) Select(r *hbasemodel.Reports) (rows []*hbasemodel.RegionLoad) {
	if r == nil {
		return nil
	}
	for server, regions := range r.Regions {
		if f.Table == "" && !slices.Contains(f.Servers, server) {
			continue
		}
		if rows == nil {
			rows = []*hbasemodel.RegionLoad{}
		}
		for _, region := range regions {
			if f.Table == "" || region.Table == f.Table {
				rows = append(rows, region)
			}
		}
	}
	return rows
}

// BusiestFirst orders regions by their requests, the busiest first, and then by their names.
func BusiestFirst(a, b *hbasemodel.RegionLoad) int {
	if byRequests := cmp.Compare(b.Rates.Total(), a.Rates.Total()); byRequests != 0 {
		return byRequests
	}
	return cmp.Or(cmp.Compare(a.Table, b.Table), cmp.Compare(a.Encoded, b.Encoded))
}
