package hbasemodel

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// followRetryDelay is the pause between two attempts to follow an unreachable source.
const followRetryDelay = 500 * time.Millisecond

// Follow feeds sink from source until ctx ends, and retries after every failure. It calls away with the error that
// ended each attempt. began is true for the first failure of an outage.
//
// One lost connection (zksource.ErrLost) is no outage: Follow tries again at once, and calls away only if that fails.
func Follow(ctx context.Context, source Source, sink Sink, away func(why error, began bool)) {
	f := &follower{Sink: sink, ctx: ctx}
	for {
		err := source.Follow(ctx, f)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			err = errors.New("the stream of changes ended")
		}
		if errors.Is(err, hosts.ErrLost) && !f.away && !f.lost {
			f.lost = true
			continue
		}
		began := !f.away
		f.away = true
		away(err, began)
		if timeouts.Sleep(ctx, followRetryDelay) != nil {
			return
		}
	}
}

// Pursue is like Follow, but calls away only once for each outage.
func Pursue(ctx context.Context, source Source, sink Sink, away func(why error)) {
	Follow(ctx, source, sink, func(why error, began bool) {
		if began {
			away(why)
		}
	})
}

// follower notices when a source is back, and when the sink hangs.
type follower struct {
	Sink
	ctx  context.Context
	away bool
	lost bool // a connection was lost since the last Ready
}

// Outage implements OutageSink.
func (f *follower) Outage(o Outage) {
	if sink, wants := f.Sink.(OutageSink); wants {
		sink.Outage(o)
	}
}

// Put implements Sink.
func (f *follower) Put(n Znode) {
	defer supervisor.Step(f.ctx)()
	f.Sink.Put(n)
}

// Delete implements Sink.
func (f *follower) Delete(path string, zxid int64) {
	defer supervisor.Step(f.ctx)()
	f.Sink.Delete(path, zxid)
}

// Departed implements Sink.
func (f *follower) Departed(d Departure) {
	defer supervisor.Step(f.ctx)()
	f.Sink.Departed(d)
}

// Ready implements Sink.
func (f *follower) Ready(zxid int64, at time.Time) {
	defer supervisor.Step(f.ctx)()
	f.Sink.Ready(zxid, at)
	f.away, f.lost = false, false
}
