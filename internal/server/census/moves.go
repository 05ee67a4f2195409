package census

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// RecordPause adds to the story that clients had to wait between two moments because of a command: "move", or "stay"
// after a leave. The event is an outage, so that release 1.1.0 can show it too.
func (c *Census) RecordPause(ctx context.Context, command string, from, until time.Time) (err error) {
	pause := []hbasemodel.MemberEvent{{
		Time: from, Kind: hbasemodel.MemberOutage, LastedMs: until.Sub(from).Milliseconds(), Command: command,
	}}
	const attempts = 3 // the leader may be extending the story
	for range attempts {
		err = c.extend(ctx, func(story []hbasemodel.MemberEvent) []hbasemodel.MemberEvent {
			for _, e := range story {
				if e.Command == command && e.Time.Equal(from) { // an earlier attempt has succeeded after all
					return nil
				}
			}
			return pause
		})
		if err == nil {
			break
		}
	}
	return err
}

// leaving returns the event of going back to a ZooKeeper, if that is the quorum's present state.
func (c *Census) leaving() []hbasemodel.MemberEvent {
	source := c.o.Server.Source()
	if source == nil || source.Servers != "" {
		return nil
	}
	return []hbasemodel.MemberEvent{{Time: time.UnixMilli(source.Since), Kind: hbasemodel.MemberOutage,
		Command: "leave"}}
}
