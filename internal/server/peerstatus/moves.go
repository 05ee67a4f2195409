package peerstatus

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/memberstatus"
)

// RecordPause adds to the story that clients had to wait between two moments because of a command: "move", or "stay"
// after a leave. The event is an outage.
func (c *Census) RecordPause(ctx context.Context, command string, from, until time.Time) error {
	return c.add(ctx, memberstatus.MemberEvent{
		Time: from, Kind: memberstatus.MemberOutage, LastedMs: until.Sub(from).Milliseconds(), Command: command,
	})
}

// leaving returns the event of going back to a ZooKeeper, if that is the quorum's present state.
func (c *Census) leaving() []memberstatus.MemberEvent {
	source := c.o.Server.Source()
	if source == nil || source.Servers != "" {
		return nil
	}
	return []memberstatus.MemberEvent{{Time: time.UnixMilli(source.Since), Kind: memberstatus.MemberOutage,
		Command: "leave"}}
}
