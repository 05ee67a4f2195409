package incident

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

const (
	// maxEntries bounds the routine work, and likewise the unusual events.
	maxEntries = 15
	// maxFullOutages is the number of outages above which only the critical ones list their events.
	maxFullOutages = 8
	// anyPause makes fold group all similar events.
	anyPause = math.MaxInt64
)

// story words the outages, and the rest of the events.
func (f *Facts) story(rows []Happening, outages []*outage, rest []event) *Story {
	s := &Story{Rows: rows, Verdicts: f.verdicts(outages), Open: f.openEntries(), Untold: f.untold()}
	unusual, routine := split(rest, event.unusual)
	s.Unusual, s.Routine = f.fit(unusual, &s.Omitted), f.fit(routine, &s.Omitted)
	s.Entries = append([]Entry{}, slices.Concat(s.Unusual, s.Routine)...)
	if len(unusual) > 0 {
		s.Severity = doctor.Warning
	}
	for _, o := range outages {
		episode := f.episode(o)
		s.Entries, s.Severity = append(s.Entries, episode.Entries...), worse(s.Severity, o.severity)
		if len(outages) > maxFullOutages && o.severity != doctor.Critical {
			episode.Entries = nil
		}
		s.Outages = append(s.Outages, episode)
	}
	for _, p := range f.open() {
		s.Entries, s.Severity = append(s.Entries, p.row().Entry()), worse(s.Severity, p.Severity)
	}
	slices.SortStableFunc(s.Entries, func(a, b Entry) int { return a.Time.Compare(b.Time) })
	s.Summary, s.Normal = f.summary(s.Outages), f.normal(s)
	return s
}

// open returns the cluster's problems at the end, without notices and consequences.
func (f *Facts) open() []Problem {
	return slices.DeleteFunc(slices.Clone(f.Problems), func(p Problem) bool {
		return !p.Over.IsZero() || p.Severity == doctor.Info || p.Cause != ""
	})
}

// openEntries words what is wrong with the cluster or the quorum at the end, the worst first.
func (f *Facts) openEntries() (all []Entry) {
	open := f.open()
	for _, a := range f.MemberProblems {
		if a.Severity != doctor.Info {
			open = append(open, Problem{Anomaly: a})
		}
	}
	for _, p := range open {
		e := p.row().Entry()
		for _, c := range f.Problems {
			if c.Over.IsZero() && c.Cause == p.Rule && c.CauseSubject == p.Subject && len(e.Details) < maxNames {
				e.Details = append(e.Details, "so: "+c.Summary+".")
			}
		}
		e.Details = append(e.Details, "do: "+p.Advice)
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return a.Severity.Rank() - b.Severity.Rank() })
	return all
}

// fit words events in at most maxEntries. It first merges events that are further apart, then drops the oldest ones,
// which it adds to omitted.
func (f *Facts) fit(events []event, omitted *int) (all []Entry) {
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

func (f *Facts) episode(o *outage) Episode {
	p := Episode{Entry: Entry{Time: o.from, Tone: Bad, Severity: o.severity, Text: f.title(o), Count: len(o.events)}}
	if o.prelude != nil {
		p.Details = append(p.Details, "just before: "+f.entry(*o.prelude).Text)
	}
	p.Details = append(p.Details, "cause: "+f.describeCause(o))
	if !o.until.Equal(forever) {
		cure := "not recorded by the quorum"
		if o.cure != nil {
			cure = "probably “" + f.entry(*o.cure).Text + "”"
		}
		p.Until, p.Details = o.until, append(p.Details, "cure: "+cure)
	}
	lost := slices.ContainsFunc(o.events, func(e event) bool { return e.left != nil })
	_, shown := split(o.events, func(e event) bool { // these are among the open problems, or other entries cover them
		a := e.problem()
		return a != nil &&
			(e.until.Equal(forever) || a.Severity != doctor.Critical && (a.Cause != "" || a.Rule == "R13" && lost))
	})
	for _, group := range fold(shown, anyPause) {
		p.Entries = append(p.Entries, f.entry(group...))
	}
	return p
}

func (f *Facts) title(o *outage) string {
	switch worst := o.worstUntil(); {
	case !o.until.After(o.from):
		return "Trouble of unknown length"
	case o.severity != doctor.Critical:
		return "Trouble for " + f.length(o.from, o.until)
	case o.until.Sub(worst) > burstInterval:
		return "Outage of " + f.length(o.from, worst) + ", then a warning for " + f.length(worst, o.until)
	}
	return "Outage of " + f.length(o.from, o.until)
}

func (f *Facts) describeCause(o *outage) string {
	switch cause := o.cause(); {
	case cause.problem() != nil:
		return cmp.Or(cause.problem().Summary, cause.problem().Message)
	case cause.left != nil:
		key := cause.likeness()
		alike, _ := split(o.events, func(e event) bool { return e.likeness() == key })
		return strings.TrimSuffix(f.entry(alike...).Text+": "+cause.left.AbortReason, ": ")
	default:
		return f.entry(cause).Text
	}
}
