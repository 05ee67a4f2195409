package incident

import (
	"math"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

const (
	// maxEntries bounds the routine work, and likewise the unusual events.
	maxEntries = 15
	// maxFullOutages is the number of outages above which only the critical ones list their events.
	maxFullOutages = 8
	// anyPause makes fold group all similar events.
	anyPause = math.MaxInt64
)

// story words the outages, and the rest of the events. It leaves the overview to its caller.
func (f *Facts) story(rows []apitypes.DescribedEvent, outages []*outage, rest []event) *EventLog {
	s := &EventLog{Rows: rows, Verdicts: f.verdicts(outages), Open: f.openEntries(), Untold: f.untold()}
	unusual, routine := split(rest, event.unusual)
	s.Unusual = f.fit(sorted(append(f.memberFindings(), unusual...)), &s.Omitted)
	s.Routine, s.Members = f.fit(routine, &s.Omitted), f.memberEntries()
	if len(unusual) > 0 {
		s.Severity = doctor.Warning
	}
	for _, o := range outages {
		episode := f.episode(o)
		s.Severity = worse(s.Severity, o.severity)
		if len(outages) > maxFullOutages && o.severity != doctor.Critical {
			episode.Entries = nil
		}
		s.Outages = append(s.Outages, episode)
	}
	for _, p := range f.open() {
		s.Severity = worse(s.Severity, p.Severity)
	}
	s.Normal = f.normal(s)
	return s
}

// open returns the cluster's problems at the end, without notices and consequences.
func (f *Facts) open() (all []Problem) {
	for _, p := range f.Problems {
		if p.Over.IsZero() && p.Severity != doctor.Info && p.Cause == "" {
			all = append(all, p)
		}
	}
	return all
}

// openEntries words what is wrong with the cluster or the quorum at the end, the worst first.
func (f *Facts) openEntries() (all []apitypes.Entry) {
	open := f.open()
	for _, a := range f.MemberProblems {
		if a.Severity != doctor.Info {
			open = append(open, Problem{Anomaly: a})
		}
	}
	for _, p := range open {
		e := EntryOf(p.row())
		for _, c := range f.Problems {
			if c.Over.IsZero() && c.Cause == p.Rule && c.CauseSubject == p.Subject && len(e.Details) < maxNames {
				e.Details = append(e.Details, "so: "+c.Summary+".")
			}
		}
		e.Details = append(e.Details, "do: "+p.Advice)
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b apitypes.Entry) int { return a.Severity.Rank() - b.Severity.Rank() })
	return all
}

// fit words events in at most maxEntries. It first merges events that are further apart, then drops the oldest ones,
// which it adds to omitted.
func (f *Facts) fit(events []event, omitted *int) (all []apitypes.Entry) {
	var groups [][]event
	for _, pause := range []time.Duration{0, burstInterval, 10 * time.Minute, time.Hour, anyPause} {
		groups = fold(events, pause)
		if len(groups) <= maxEntries {
			break
		}
	}
	for n, group := range groups {
		if e := f.entry(group...); n < len(groups)-maxEntries {
			*omitted += e.Count
		} else {
			all = append(all, e)
		}
	}
	return all
}
