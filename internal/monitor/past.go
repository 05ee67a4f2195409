package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file has the sink through which a view of the past replays the history. It runs the doctor as the replay
// advances, except where the finding log shows that no finding began or ended.

// Past is the clock of a Quorum that shows a moment of the past. Its Follow replays the history up to that moment.
type Past interface {
	// Now returns the time that the replay has reached, and Point the moment at which it stops.
	Now() time.Time
	Point() time.Time
	// ReachedPoint reports whether the replay has reached that moment.
	ReachedPoint() bool
	// Revision changes whenever the Quorum's sessions, or the znodes that they own, may have.
	Revision() int64
}

// sink returns the sink that follows the quorum until ctx ends.
func (l *Monitor) sink(ctx context.Context) hbasemodel.Sink {
	s := sink{l.model, l}
	if l.o.Past == nil {
		return s
	}
	return &replaySink{sink: s, ctx: ctx}
}

// replaySink is the sink for a replay of the history.
type replaySink struct {
	sink
	ctx      context.Context
	facts    facts
	revision int64             // that of Past when facts were polled
	outage   hbasemodel.Outage // the last one
	skipped  int               // states since the last evaluation
	// evaluated is the time of the last evaluation. It is zero if there has been none since Reset.
	evaluated time.Time
	records   map[string]incident.LogRecord // by cluster; nil until they are needed
}

// Reset implements hbasemodel.Sink.
func (p *replaySink) Reset() {
	p.evaluated = time.Time{}
	p.sink.Reset()
}

// Outage implements hbasemodel.OutageSink.
func (p *replaySink) Outage(o hbasemodel.Outage) {
	p.outage = o
	for _, c := range p.Clusters() {
		gap := hbasemodel.Event{Kind: hbasemodel.OutageSeen, Cluster: c.Parent, Time: o.From, Note: o.Note()}
		p.Writer().Report(gap)
	}
}

// Ready implements hbasemodel.Sink.
func (p *replaySink) Ready(zxid int64, at time.Time) {
	p.Model.Ready(zxid, at)
	p.l.live.Store(true)
	p.skipped++
	reached := p.l.o.Past.ReachedPoint()
	if !reached && (p.skipped < int(p.l.slowdown.Load()) || p.uneventful(at)) {
		return
	}
	p.skipped, p.evaluated = 0, at
	p.l.slowdown.Store(int32(slowdownFor(p.Clusters())))
	if revision := p.l.o.Past.Revision(); revision != p.revision || reached {
		p.revision, p.facts = revision, facts{}
		p.facts.poll(p.ctx, p.l)
	}
	p.facts.sessions.at = at
	p.l.evaluations.setFacts(p.facts)
	p.l.evaluate(p.ctx)
	if reached {
		p.l.reportRecorded()
		problem := ""
		if p.outage.Has(at) {
			problem = p.outage.Note() + "; this is the last state before that"
		}
		p.l.enter(Watching, problem, nil)
	}
}

// longestHold is how long a rule may hold a finding back. The finding log has no such pending findings, so the doctor
// runs for that long around the time that nobody watched, and before the point.
const longestHold = 10 * time.Minute

// uneventful reports whether the finding log shows that an evaluation at that time would raise and clear nothing.
func (p *replaySink) uneventful(at time.Time) bool {
	from, until, point := p.evaluated, at.Add(longestHold), p.l.o.Past.Point()
	if p.l.findingLog == nil || from.IsZero() || !until.Before(point) {
		return false
	}
	if p.records == nil {
		p.records = p.l.findingLog.Read(from.Add(-longestHold), point)
	}
	early := func(a doctor.Anomaly) bool { return a.Early }
	return len(p.records) > 0 && !slices.ContainsFunc(p.Clusters(), func(c *hbasemodel.Cluster) bool {
		r, last := p.records[c.Parent], p.l.evaluations.latest(c.Parent)
		return last == nil || len(last.Pending) > 0 || slices.ContainsFunc(last.Rows, early) ||
			r.Changed(from, at) || !r.Watched(at.Add(-longestHold), until)
	})
}
