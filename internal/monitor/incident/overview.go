package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file sums up a period: in one line of text, and as the verdict over time.

// overview sums the period up: "2 outages, 3 min 7 s in all; watched for 17 of 60 min".
func (f *Facts) overview(outages []*outage, events []event) string {
	var critical []apitypes.Period
	atLeast := ""
	for _, o := range outages {
		if o.severity != doctor.Critical {
			continue
		}
		critical = append(critical, apitypes.Period{From: o.from, Until: o.worstUntil()})
		atLeast = cmp.Or(atLeast, o.atLeast())
	}
	var parts []string
	absence, alone := f.ownAbsence()
	failed, unread := f.describeFailed(outages), f.describeUnavailable(events, critical)
	switch {
	case len(critical) > 0:
		length := atLeast + textfmt.Duration(f.total(critical))
		parts = append(parts, count(len(critical), "outage", "outages")+", "+length+" in all")
	case alone && failed+unread == "":
		parts = append(parts, "no outage on record")
	}
	for _, part := range []string{failed, unread, absence} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	if warnings := len(outages) - len(critical); warnings > 0 {
		parts = append(parts, count(warnings, "warning", "warnings"))
	}
	parts = append(parts, describeWatch(f.total(f.Verdicts), f.To.Sub(f.From)))
	if parts[0] != unread { // the name hbase:meta keeps its case
		parts[0] = textfmt.Capitalize(parts[0])
	}
	return strings.Join(parts, "; ")
}

// describeFailed names the region servers that failed outside the critical outages, or returns "". Nobody records when
// their regions opened again.
func (f *Facts) describeFailed(outages []*outage) string {
	var failed []*hbasemodel.Leaver
	for _, o := range outages {
		for _, e := range o.events {
			l := e.left
			if o.severity != doctor.Critical && l != nil && l.Role == hbasemodel.RoleRegionServer && l.Failed() &&
				!l.Drained {
				failed = append(failed, l)
			}
		}
	}
	if len(failed) == 0 {
		return ""
	}
	slices.Reverse(failed)
	verb := " crashed"
	if slices.ContainsFunc(failed, func(l *hbasemodel.Leaver) bool { return !event{left: l}.killed() }) {
		verb = " failed"
	}
	return who(f.Snapshot, failed, f.Sessions) + verb
}

// describeUnavailable describes the gaps of hbase:meta, each with the length that its entry has. It returns "" if the
// critical periods cover them.
func (f *Facts) describeUnavailable(events []event, critical []apitypes.Period) string {
	gaps, _ := split(events, func(e event) bool { return e.gap == noMeta })
	both := slices.Clone(critical)
	for _, e := range gaps {
		both = append(both, apitypes.Period{From: e.from, Until: e.until})
	}
	slices.SortFunc(both, func(a, b apitypes.Period) int { return a.From.Compare(b.From) })
	if f.total(both)-f.total(critical) < time.Second {
		return ""
	}
	return string(noMeta) + f.lengths(gaps)
}

// total returns how much of the incident some periods cover. They are in the order of their starts, and may overlap.
func (f *Facts) total(periods []apitypes.Period) (sum time.Duration) {
	reached := f.From
	for _, p := range periods {
		if from, until := later(p.From, reached), earlier(p.Until, f.To); until.After(from) {
			sum, reached = sum+until.Sub(from), until
		}
	}
	return sum
}

// describeWatch describes how much of a period the doctor watched. Rounding never hides a break.
func describeWatch(watched, whole time.Duration) string {
	if watched == 0 {
		return "not watched, so only the znodes tell"
	}
	unit, name := time.Second, "s"
	switch {
	case whole > 3*time.Hour:
		unit, name = time.Hour, "h"
	case whole > 3*time.Minute:
		unit, name = time.Minute, "min"
	}
	all := whole.Round(unit) / unit
	switch {
	case whole-watched < time.Millisecond:
		return fmt.Sprintf("watched for all %d %s", all, name)
	case watched < unit:
		return fmt.Sprintf("watched for %s of %d %s", textfmt.Duration(watched), all, name)
	case whole-watched < unit:
		return fmt.Sprintf("watched for all but %s of %d %s", textfmt.Duration(whole-watched), all, name)
	}
	return fmt.Sprintf("watched for %d of %d %s", watched/unit, all, name)
}

const unchecked = "unchecked"

// verdicts returns the verdict for every part of the incident. Where the recorded verdict was unchecked, and before the
// records begin, a finding determines it. A break in the records stays unchecked.
func (f *Facts) verdicts(outages []*outage) (all []apitypes.Period) {
	var recorded []apitypes.Period
	for n, p := range f.Verdicts {
		if n > 0 && !f.Verdicts[n-1].Until.IsZero() {
			recorded = append(recorded, apitypes.Period{From: f.Verdicts[n-1].Until, Until: p.From, State: unchecked})
		}
		if p.State != unchecked {
			recorded = append(recorded, p)
		}
	}
	layers := [][]apitypes.Period{
		recorded, findingPeriods(outages, doctor.Critical), findingPeriods(outages, doctor.Warning),
	}
	for from := f.From; from.Before(f.To); {
		next := periodAt(layers, from, f.To)
		if last := len(all) - 1; last >= 0 && all[last].State == next.State {
			all[last].Until = next.Until
		} else {
			all = append(all, next)
		}
		from = next.Until
	}
	return all
}

// findingPeriods returns the times of the findings of one severity, in the order of their starts.
func findingPeriods(outages []*outage, severity doctor.Severity) (all []apitypes.Period) {
	for _, o := range outages {
		for _, e := range o.events {
			if e.finding() != nil && e.severity() == severity {
				all = append(all, apitypes.Period{From: e.from, Until: e.until, State: string(severity)})
			}
		}
	}
	slices.SortFunc(all, func(a, b apitypes.Period) int { return a.From.Compare(b.From) })
	return all
}

// periodAt returns the period that begins at from, taken from the first layer that covers that time. It removes the
// periods that are over from the layers.
func periodAt(layers [][]apitypes.Period, from, until time.Time) apitypes.Period {
	for n, layer := range layers {
		for len(layer) > 0 && !layer[0].Until.After(from) {
			layer = layer[1:]
		}
		layers[n] = layer
		switch {
		case len(layer) == 0:
		case layer[0].From.After(from):
			until = earlier(until, layer[0].From)
		default:
			return apitypes.Period{From: from, Until: earlier(until, layer[0].Until), State: layer[0].State}
		}
	}
	return apitypes.Period{From: from, Until: until, State: unchecked}
}
