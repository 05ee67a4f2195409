package monitor

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Past is the clock of a Quorum that shows a moment of the past. Its Follow replays the history up to that moment.
type Past interface {
	// Now returns the time that the replay has reached.
	Now() time.Time
	// There reports whether the replay has reached the requested moment.
	There() bool
}

// player is the sink for a replay of the history. It runs the doctor as the replay advances.
type player struct {
	sink
	ctx     context.Context
	facts   facts
	outage  hbasemodel.Outage // the last one
	skipped int               // states since the last examination
}

// Outage implements hbasemodel.OutageSink.
func (p *player) Outage(o hbasemodel.Outage) {
	p.outage = o
	p.Model.Outage(o)
}

// Ready implements hbasemodel.Sink.
func (p *player) Ready(zxid int64, at time.Time) {
	p.Model.Ready(zxid, at)
	p.l.live.Store(true)
	p.skipped++
	if effort := int(p.l.effort.Load()); p.skipped < effort && !p.l.o.Past.There() {
		return
	}
	p.skipped = 0
	p.l.effort.Store(int32(effortOf(p.Clusters())))
	p.facts.ask(p.ctx, p.l)
	p.l.checkup.set(p.facts)
	p.l.examine(p.ctx)
	if p.l.o.Past.There() {
		p.l.reportRecorded()
		problem := ""
		if p.outage.Has(at) {
			problem = p.outage.Note() + "; this is the last state before that"
		}
		p.l.enter(Watching, problem, nil)
	}
}

// sink returns the sink that follows the quorum until ctx ends.
func (l *Monitor) sink(ctx context.Context) hbasemodel.Sink {
	s := sink{l.model, l}
	if l.o.Past == nil {
		return s
	}
	return &player{sink: s, ctx: ctx}
}
