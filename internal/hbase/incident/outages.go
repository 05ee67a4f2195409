package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

const (
	// slack is how far apart two observers may date the same moment.
	slack = 10 * time.Second
	// maxEffectDelay is how long it may take until one event shows in another.
	maxEffectDelay = 2 * time.Minute
)

// outage is a number of failures that belong together, with what happened around them.
type outage struct {
	from, until time.Time
	// spread is when the last of its failures began.
	spread   time.Time
	severity doctor.Severity
	events   []event
	// prelude is the last change before it, and cure the last recovery or change before its end. Both may be nil.
	prelude, cure *event
}

// findOutages returns the outages in chronological order, and the events that belong to none.
func findOutages(events []event) (all []*outage, rest []event) {
	failures, others := split(events, event.failure)
	for _, e := range failures {
		at := slices.IndexFunc(all, func(o *outage) bool { return o.includes(e) })
		if at < 0 {
			at, all = len(all), append(all, &outage{from: e.from})
		}
		o := all[at]
		o.until, o.spread, o.severity = later(o.until, e.until), e.from, worse(o.severity, e.severity())
		o.events = append(o.events, e)
	}
	rest = others
	for _, o := range slices.Backward(all) {
		var around []event
		around, rest = split(rest, o.surrounds)
		for _, e := range around {
			if e.gap != "" && !e.until.Equal(forever) { // the doctor reports only gaps that last
				o.until = later(o.until, e.until)
			}
		}
		o.events = sorted(append(around, o.events...))
		o.findEnds(events)
	}
	return all, rest
}

// includes reports whether a later failure belongs to the outage: it begins with it, takes over at its end, or is a
// consequence. Mere overlap is not enough, because a warning can last for days.
func (o *outage) includes(e event) bool {
	explains := func(c event) bool { return c.problem() != nil && c.problem().Rule == e.problem().Cause }
	sinceEnd := e.from.Sub(o.until)
	return sinceEnd <= slack && (sinceEnd >= -slack || e.from.Sub(o.spread) <= maxEffectDelay ||
		e.consequence() && slices.ContainsFunc(o.events, explains))
}

// concerns reports whether the outage has a failure of the event's own side, which is HBase or the quorum.
func (o *outage) concerns(e event) bool {
	if e.restart != nil {
		e = e.restart[0]
	}
	return slices.ContainsFunc(o.events, func(own event) bool { return (own.member != nil) == (e.member != nil) })
}

// surrounds reports whether an event that is no failure is part of the outage's beginning, or of its end.
func (o *outage) surrounds(e event) bool {
	end := earlier(o.until.Add(slack), o.spread.Add(maxEffectDelay))
	if e.recovery() {
		return (within(e.from, o.from, end) || o.endsWith(e)) && o.concerns(e)
	}
	return within(e.from, o.from.Add(-slack), end) &&
		(e.unusual() || (e.gap != "" || e.stopped() != "") && o.concerns(e))
}

// endsWith reports whether the outage ended during an event, or soon after it.
func (o *outage) endsWith(e event) bool {
	return e.until.After(o.from) && within(o.until, e.from.Add(-time.Second), e.until.Add(burstInterval))
}

// findEnds sets the prelude and the cure. A recovery is a more likely cure than a change.
func (o *outage) findEnds(events []event) {
	for n, e := range events {
		if e.change() && within(o.from, e.from, e.until.Add(maxEffectDelay)) && o.concerns(e) {
			o.prelude = &events[n]
		}
		likelier := e.recovery() || e.change() && (o.cure == nil || o.cure.change())
		if likelier && o.endsWith(e) && o.concerns(e) {
			o.cure = &events[n]
		}
	}
}

// cause returns an abort, because that has a reason. Otherwise it returns the first failure that nothing explains.
func (o *outage) cause() event {
	rank := func(e event) int {
		switch {
		case e.left != nil && e.left.AbortReason != "":
			return 0
		case e.failure() && !e.consequence():
			return 1
		case e.failure():
			return 2
		}
		return 3
	}
	return slices.MinFunc(o.events, func(a, b event) int { return rank(a) - rank(b) })
}

// worstUntil returns when the last of its worst failures ended.
func (o *outage) worstUntil() (until time.Time) {
	for _, e := range o.events {
		if e.severity() == o.severity {
			until = later(until, e.until)
		}
	}
	return until
}
