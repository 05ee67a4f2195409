package monitor

import (
	"cmp"
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// selector chooses changes by their path, kind, time and author. The other fields of c may not be set yet.
type selector = func(path string, c *sourceapi.Change) bool

// selective is a Historian that is cheaper if it knows which changes are wanted.
type selective interface {
	SomeChanges(
		ctx context.Context, of sourceapi.Changed, paths []string, selects selector, each func(sourceapi.Change),
	) (since time.Time, err error)
}

// someChanges is h.Changes for the changes that selects chooses. Unless paths is nil, it has the znodes of all those.
func someChanges(
	ctx context.Context, h sourceapi.Historian, of sourceapi.Changed, paths []string,
	selects selector, each func(sourceapi.Change),
) (since time.Time, err error) {
	if s, is := h.(selective); is {
		return s.SomeChanges(ctx, of, paths, selects, each)
	}
	return h.Changes(ctx, of, func(c sourceapi.Change) {
		if selects(cmp.Or(c.After, c.Before).Path, &c) {
			each(c)
		}
	})
}

// peeker is a Quorum for which a znode's data and children cost more than the rest.
type peeker interface {
	Peek(ctx context.Context, path string) (hbasemodel.Znode, error)
}

// peek reads a znode for its ACL, or to see whether it exists.
func (l *Monitor) peek(ctx context.Context, path string) (hbasemodel.Znode, error) {
	if p, is := l.o.Quorum.(peeker); is {
		return p.Peek(ctx, path)
	}
	z, _, err := l.o.Quorum.Read(ctx, path)
	return z, err
}

// whyNoHistory explains why the quorum is not an hbasemodel.Historian.
func (l *Monitor) whyNoHistory() string {
	if server, is := l.o.Quorum.(incident.LogHolder); is && server.Logbook() == nil {
		return "this hquorum keeps no history: set " + textfmt.ServeFlags("--keep-history")
	}
	return "the client port does not show the past: " + textfmt.FlagOrField(
		"use --admin URL for an hquorum server, or --zk-data DIR for the files of a ZooKeeper",
		"ask an hquorum server on its admin port")
}
