package peerstatus

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

// RecordPause adds to the story that clients had to wait between two moments because of a command: "move", or "stay"
// after a leave. The event is an outage.
func (c *Collector) RecordPause(ctx context.Context, command string, from, until time.Time) error {
	return c.add(ctx, membership.MemberEvent{
		Time: from, Kind: membership.MemberOutage, LastedMs: until.Sub(from).Milliseconds(), Command: command,
	})
}

// leaving returns the event of going back to a ZooKeeper, if that is the quorum's present state.
func (c *Collector) leaving() []membership.MemberEvent {
	source := c.o.Server.Source()
	if source == nil || source.Servers != "" {
		return nil
	}
	return []membership.MemberEvent{{Time: time.UnixMilli(source.Since), Kind: membership.MemberOutage,
		Command: "leave"}}
}
