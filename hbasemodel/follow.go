package hbasemodel

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// This file follows a Source through its failures, and has the types that describe whether a view is current.

// followRetryDelay is the pause between two attempts to follow an unreachable source.
const followRetryDelay = 500 * time.Millisecond

// Follow feeds sink from source until ctx ends, and retries after every failure. It calls away with the error that
// ended each attempt. began is true for the first failure of an outage. If sink is a Model, or embeds one, it also gets
// the events ViewLost and ViewRestored.
//
// One lost connection (zksource.ErrLost) is no outage: Follow tries again at once, and calls away only if that fails.
func Follow(ctx context.Context, source Source, sink Sink, away func(why error, began bool)) {
	f := &follower{Sink: sink, ctx: ctx, setAway: func(error) {}}
	if m, is := sink.(interface{ setAway(error) }); is {
		f.setAway = m.setAway
	}
	for {
		err := source.Follow(ctx, f)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			err = errors.New("the stream of changes ended")
		}
		if errors.Is(err, hosts.ErrLost) && !f.inOutage && !f.lost {
			f.lost = true
			continue
		}
		began := !f.inOutage
		f.inOutage = true
		away(err, began)
		f.setAway(err)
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

// follower wraps a Sink. It notices when the source is back, and lets the supervisor notice when the sink hangs.
type follower struct {
	Sink
	ctx      context.Context
	setAway  func(error)
	inOutage bool
	lost     bool // a connection was lost since the last Ready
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
	f.inOutage, f.lost = false, false
	f.setAway(nil)
}

// setAway records why the source is unreachable, or nil if it is back. It logs the start and the end of an outage.
func (m *Model) setAway(why error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.away == nil && why != nil:
		m.log.append([]Event{{Kind: ViewLost, Time: m.now(), Note: why.Error()}})
	case m.away != nil && why == nil:
		m.log.append([]Event{{Kind: ViewRestored, Time: m.now()}})
	}
	m.away = why
}

// Away returns why the quorum cannot be reached, from ViewLost until ViewRestored. Otherwise it returns nil.
func (m *Model) Away() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.away
}

// Phase says whether a lookout sees its quorum. Package lookout has its values.
type Phase string

// State says whether the views of a lookout are current.
type State struct {
	Phase Phase `json:"phase" enum:"starting,watching,gone"`
	// Since is when the phase began.
	Since time.Time `json:"since"`
	// Problem says why the quorum is unreachable, if it is. For a moment in the past, it says why little is known about
	// that moment. Otherwise it says why the view is Stale, or that it is updated less often, or it is empty.
	Problem string `json:"problem,omitempty"`
	// Aside means that the phase is "gone" only because this server is slower than the others, which serve.
	Aside bool `json:"aside,omitempty" doc:"the view is gone because this server has stepped aside; the others serve"`
	// Stale means that some of the view is missing or old for a reason within hquorum, such as a failed part.
	Stale bool `json:"stale,omitempty" doc:"some of the view is missing or old, and problem says why"`
	// Hidden is a notice to a visitor that something about the clusters is left out, and how to see it.
	Hidden string `json:"hidden,omitempty" doc:"says that protected names and data are left out, and how to see them"`
}

// Outage is a period for which a source has no data.
type Outage struct {
	From time.Time `json:"from"`
	// Until is zero if the end is not known.
	Until time.Time `json:"until,omitzero"`
	// Unwritten means that the quorum served clients, but the history was not written.
	Unwritten bool `json:"unwritten,omitempty"`
	// Skipped means that the history has the period, but it was too large to replay.
	Skipped bool `json:"skipped,omitempty"`
}

// Has reports whether a time is within the outage. The zero Outage contains no time.
func (o Outage) Has(at time.Time) bool {
	return !o.From.IsZero() && at.After(o.From) && (o.Until.IsZero() || at.Before(o.Until))
}

// OutageSink is a Sink that also receives outages, each before the changes that followed it.
type OutageSink interface {
	Sink
	Outage(o Outage)
}

// Note describes the outage in a sentence.
func (o Outage) Note() string {
	if o.Until.IsZero() {
		return "hquorum was stopped"
	}
	lasted := textfmt.Duration(o.Until.Sub(o.From))
	if o.Skipped {
		return "what happened in the next " + lasted + " is left out: too much was written; ask for an earlier moment"
	}
	if o.Unwritten {
		return "for " + lasted + " the history could not be written: what was changed meanwhile is not known"
	}
	return "hquorum was down for " + lasted
}
