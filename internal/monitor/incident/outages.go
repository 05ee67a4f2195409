package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file groups failures that belong together into outages, attaches the events around them, and picks each outage's
// cause, effect and cure. outages_text.go describes the result.

const (
	// slack is how much the times that two observers record for the same moment may differ.
	slack = 10 * time.Second
	// maxEffectDelay is the longest delay between an event and its effect.
	maxEffectDelay = 2 * time.Minute
)

// outage is a group of failures that belong together, with the events around them.
type outage struct {
	from, until time.Time
	// lastFailureAt is when its latest failure began, not counting the aftermath.
	lastFailureAt time.Time
	severity      doctor.Severity
	events        []event
	// prelude is the last change before it, and cure the last recovery or change before its end. Both may be nil.
	prelude, cure *event
}

// findOutages returns the outages in chronological order, and the events that belong to none.
func findOutages(events []event) (all []*outage, rest []event) {
	failures, others := split(events, event.failure)
	all = groupFailures(failures)
	var longest time.Duration
	for _, e := range others {
		if e.recovery() || e.change() {
			longest = max(longest, e.until.Sub(e.from))
		}
	}
	taken := make([]bool, len(others))
	for _, o := range slices.Backward(all) {
		first, end := indexAt(others, o.from.Add(-longest-maxEffectDelay)), indexAt(others, o.until.Add(2*slack))
		o.take(others[first:end], taken[first:end], o.surrounds)
		end = indexAt(others, o.until.Add(2*slack)) // a gap may have made it longer
		o.findPreludeAndCure(others[first:end])
		if o.cure != nil {
			o.take(others[first:end], taken[first:end], o.cure.same)
		}
	}
	for n, e := range others {
		if !taken[n] {
			rest = append(rest, e)
		}
	}
	return all, rest
}

// indexAt returns the index of the first of some sorted events that does not begin before t.
func indexAt(events []event, t time.Time) int {
	at, _ := slices.BinarySearchFunc(events, t, func(e event, t time.Time) int { return e.from.Compare(t) })
	return at
}

// groupFailures returns the outages in chronological order. Findings that cannot cause one never tie others together.
func groupFailures(failures []event) []*outage {
	harmless, harmful := split(failures, event.harmless)
	all := chain(harmful)
	var alone []event
	for _, e := range harmless {
		if at := slices.IndexFunc(all, func(o *outage) bool { return o.isAftermath(e) }); at >= 0 {
			all[at].add(e)
		} else {
			alone = append(alone, e)
		}
	}
	for _, ofOneRule := range byRule(alone) {
		all = append(all, chain(ofOneRule)...)
	}
	slices.SortStableFunc(all, func(a, b *outage) int { return a.from.Compare(b.from) })
	return all
}

func byRule(findings []event) (groups [][]event) {
	for _, rule := range distinct(findings, event.rule) {
		group, _ := split(findings, func(e event) bool { return e.rule() == rule })
		groups = append(groups, group)
	}
	return groups
}

// chain adds each failure to the latest outage that includes it, or else begins a new one.
func chain(failures []event) (all []*outage) {
	var recent []*outage // the latest first
	for _, e := range failures {
		recent = slices.DeleteFunc(recent, func(o *outage) bool { return e.from.Sub(o.until) > slack })
		at := slices.IndexFunc(recent, func(o *outage) bool { return o.includes(e) })
		if at < 0 {
			at, recent = 0, slices.Insert(recent, 0, &outage{from: e.from, until: e.from})
			all = append(all, recent[0])
		}
		recent[at].lastFailureAt = e.from
		recent[at].add(e)
	}
	return all
}

func (o *outage) add(failure event) {
	o.until, o.severity = later(o.until, failure.until), worse(o.severity, failure.severity())
	o.events = append(o.events, failure)
}

// take adds the events that belong to the outage, unless another one has taken them.
func (o *outage) take(events []event, taken []bool, belongs func(event) bool) {
	var around []event
	for n, e := range events {
		if !taken[n] && belongs(e) {
			taken[n], around = true, append(around, e)
		}
	}
	for _, e := range around {
		if e.gap != "" && !e.until.Equal(forever) { // the doctor reports only gaps that last
			o.until = later(o.until, e.until)
		}
	}
	o.events = sorted(append(around, o.events...))
}

// includes reports whether a later failure belongs to a recent outage: it begins with it, takes over at its end, or is
// a consequence. Mere overlap is not enough, because a warning can last for days.
func (o *outage) includes(e event) bool {
	if !o.concerns(e) && (e.member != nil || !slices.ContainsFunc(o.events, event.stopsQuorum)) {
		return false // the other members serve HBase, even if its server has shared a machine with the one that failed
	}
	if o.hadEndedBefore(e) {
		return false
	}
	explains := func(c event) bool { return c.finding() != nil && c.finding().Rule == e.finding().Cause }
	if o.severity != doctor.Critical && o.cannotCause(e) {
		return e.from.Sub(o.lastFailureAt) <= slack
	}
	return e.from.Sub(o.until) >= -slack || e.from.Sub(o.lastFailureAt) <= maxEffectDelay ||
		e.consequence() && slices.ContainsFunc(o.events, explains)
}

// hadEndedBefore reports whether the outage is a server's hang that was over when another hang began. Only hangs that
// overlap suggest a common cause.
func (o *outage) hadEndedBefore(e event) bool {
	overlaps := func(own event) bool {
		if own.left != nil { // it lasts until the server is back
			own.until = own.left.Left
		}
		return own.hang() && !own.until.Before(e.from)
	}
	return e.hang() && o.cause().hang() && !slices.ContainsFunc(o.events, overlaps)
}

// cannotCause reports whether a failure is a crash that nothing foreshadowed, or a server's silence after a crash.
func (o *outage) cannotCause(e event) bool {
	return e.killed() && !slices.ContainsFunc(o.events, e.foreshadowedBy) || e.rule() == "R6" && o.cause().killed()
}

// isAftermath reports whether a harmless warning belongs to the outage, because it began as one of the outage's servers
// left.
func (o *outage) isAftermath(warning event) bool {
	return slices.ContainsFunc(o.events, func(e event) bool {
		return e.left != nil && within(warning.from, e.left.Left, e.left.Left.Add(slack))
	})
}

// concerns reports whether the outage has a failure in the same system as the event: HBase, or the quorum.
func (o *outage) concerns(e event) bool {
	if e.restart != nil {
		e = e.restart[0]
	}
	return slices.ContainsFunc(o.events, func(own event) bool { return (own.member != nil) == (e.member != nil) })
}

// surrounds reports whether an event other than a failure is part of the outage's beginning, or of its end.
func (o *outage) surrounds(e event) bool {
	if o.events[0].harmless() {
		return false
	}
	end := earlier(o.until.Add(slack), o.lastFailureAt.Add(maxEffectDelay))
	masterless := func(own event) bool { return own.rule() == "M2" }
	if e.belongsToStart() && within(e.from, o.from.Add(-slack), o.from) && slices.ContainsFunc(o.events, masterless) {
		return true // that start has failed
	}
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

// findPreludeAndCure sets the prelude and the cure, each to the latest of the likeliest events.
func (o *outage) findPreludeAndCure(events []event) {
	likelier := func(e event, than *event) bool {
		return o.likelihood(e) > 0 && o.concerns(e) && (than == nil || o.likelihood(e) >= o.likelihood(*than))
	}
	curable := !o.unseen() && !o.isPause()
	for n, e := range events {
		if !e.recovery() && within(o.from, e.from, e.until.Add(maxEffectDelay)) && likelier(e, o.prelude) {
			o.prelude = &events[n]
		}
		if o.endsWith(e) && curable && likelier(e, o.cure) {
			o.cure = &events[n]
		}
	}
}

// likelihood ranks an event as the outage's prelude or cure. It is 0 if the event can be neither.
func (o *outage) likelihood(e event) int {
	switch first := o.events[0]; {
	case o.severity == doctor.Warning && e.touches(first):
		return 3
	case first.harmless() && !e.sharesZnode(first):
		return 0
	case e.recovery():
		return 2
	case e.change():
		return 1
	}
	return 0
}

// isPause reports whether the outage is a silence after which the server went on by itself.
func (o *outage) isPause() bool {
	return o.cause().rule() == "R6" && !slices.ContainsFunc(o.events, func(e event) bool { return e.left != nil })
}

// cause returns a departure that has a reason, or else the first failure that nothing explains.
func (o *outage) cause() event {
	rank := func(e event) int {
		switch {
		case e.restored() && e.left.Role == hbasemodel.RoleRegionServer,
			e.left != nil && (e.left.AbortReason != "" || e.left.Paused || !e.left.MachineLost.IsZero()):
			return 0
		case e.failure() && !e.consequence() && !e.harmless():
			return 1
		case e.failure():
			return 2
		}
		return 3
	}
	return slices.MinFunc(o.events, func(a, b event) int { return rank(a) - rank(b) })
}

// effect returns the failure that clients noticed most: offline regions, or else the first of the worst failures.
func (o *outage) effect() event {
	worst, cause := o.worst(), o.cause()
	regions, _ := split(worst, func(e event) bool { return e.rule() == "A5" })
	switch {
	case len(regions) > 0:
		return slices.MaxFunc(regions, func(a, b event) int {
			return cmp.Compare(a.until.Sub(a.from), b.until.Sub(b.from))
		})
	case cause.severity() == o.severity, worst[0].restates(cause):
		return cause
	}
	return worst[0]
}

// worst returns the most severe failures. A finding that servers are down (R13) counts as critical only while its
// consequences are.
func (o *outage) worst() []event {
	all, _ := split(o.events, func(e event) bool { return e.severity() == o.severity })
	_, others := split(all, func(e event) bool { return e.rule() == "R13" && !e.until.Equal(forever) })
	if o.severity == doctor.Critical && slices.ContainsFunc(others, event.consequence) {
		return others
	}
	return all
}

// worstUntil returns when the last of its worst failures ended, or the gap for clients that went with them.
func (o *outage) worstUntil() (until time.Time) {
	if o.severity != doctor.Critical {
		return o.until
	}
	gaps, _ := split(o.events, func(e event) bool { return e.gap != "" && !e.until.Equal(forever) })
	for _, e := range append(gaps, o.worst()...) {
		until = later(until, e.until)
	}
	return until
}

// unseen reports whether the outage's end was not observed.
func (o *outage) unseen() bool {
	until := o.worstUntil()
	return slices.ContainsFunc(o.events, func(e event) bool {
		return e.row != nil && e.row.EndUnseen && e.until.Equal(until)
	})
}

// atLeast returns "at least " if the outage may have been longer. Nobody knows when a restored quorum had been lost.
func (o *outage) atLeast() string {
	if o.unseen() || slices.ContainsFunc(o.events, event.restored) {
		return "at least "
	}
	return ""
}
