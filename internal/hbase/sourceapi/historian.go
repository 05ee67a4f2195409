package sourceapi

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Historian is a hbasemodel.Quorum that keeps a history of changes.
type Historian interface {
	// Changes calls each for every matching change, in chronological order. It returns the time from which the history
	// is complete, which is of.Since or later.
	Changes(ctx context.Context, of Changed, each func(Change)) (since time.Time, err error)
	// Was sends the clusters' state at a time to sink, from Reset to Ready.
	Was(ctx context.Context, at time.Time, sink hbasemodel.Sink) error
}

// Changed selects changes.
type Changed struct {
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
