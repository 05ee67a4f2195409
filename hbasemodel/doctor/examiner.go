package doctor

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// look is how to look for what a Rule says.
type look struct {
	// needs are the facts without which there is nothing to look at.
	needs fact
	// repaired: a running cluster mends it by itself. After a shutdown it stays as it is, and
	// nothing is wrong.
	repaired bool
	// urgent is the Urgent of its anomalies.
	urgent bool
	check  func(*examination)
}

// table gives all rules, by their families.
func table(t Thresholds) []Rule {
	all := slices.Concat(
		masters(t), regionServers(t), assignment(t), reachability(t), metaAndTables(t), splitting(t), replication(t),
		bounds(t), locks(t), access(t),
	)
	for i := range all {
		all[i].ForMs = all[i].For.Milliseconds()
	}
	return all
}

// Rules gives all rules with the default thresholds. Advice says $PARENT where an
// anomaly's says the cluster's parent.
func Rules() []Rule { return table(DefaultThresholds()) }

// NeedsProbes reports whether the rule with that ID goes by the answers of HBase's servers.
func NeedsProbes(id string) bool {
	t := DefaultThresholds()
	return slices.ContainsFunc(slices.Concat(assignment(t), reachability(t)), func(r Rule) bool {
		return r.ID == id && r.look.needs&probes != 0
	})
}

// Examiner examines one cluster again and again. Make it with NewExaminer.
type Examiner struct {
	thresholds Thresholds
	table      []Rule
	seen       map[identity]sighting // in the last Case
	unknown    fact                  // in the last Case
}

// identity is what stays of an anomaly while it lasts.
type identity struct{ rule, subject string }

// sighting is what is remembered of a finding.
type sighting struct {
	first time.Time // when it was seen first
	// raised: it has held for long enough, and anomaly is how it was reported at its worst.
	raised  bool
	anomaly Anomaly
	// extent is how many things that anomaly affected.
	extent int
	// folded: it is reported as a part of another anomaly.
	folded bool
	// lacks is what must be known to see whether it lasts, 0 if it was seen.
	lacks fact
}

// NewExaminer makes an Examiner that has seen nothing yet.
func NewExaminer(t Thresholds) *Examiner {
	return &Examiner{thresholds: t, table: table(t), seen: map[identity]sighting{}}
}

// Report is what an Examiner says of a Case.
type Report struct {
	// Anomalies are sorted: the worst first, then as the rules are, the oldest
	// first. So are Pending, which have not held for long enough yet.
	Anomalies, Pending []Anomaly
	NotExamined        []NotExamined
	// Raised and Cleared are what came and went since the Case before. Doubtful is what
	// went from sight because the quorum does not tell any more what it takes to see it;
	// it is raised again, or cleared, when the quorum does.
	// Cleared and Doubtful describe each problem as it was at its worst.
	Raised, Cleared, Doubtful []Anomaly
}

// Examine looks at a Case, which must be later than the one before.
func (e *Examiner) Examine(c *Case) *Report {
	x := newExamination(c, e.thresholds)
	report := &Report{Anomalies: []Anomaly{}, Pending: []Anomaly{}, NotExamined: []NotExamined{}}
	seen := make(map[identity]sighting, len(e.seen))
	lacked := make(map[string]fact, len(e.table)) // by rule
	for _, r := range e.table {
		x.found, x.skipped, x.lacked = nil, nil, 0
		for _, f := range facts {
			if r.look.needs&f != 0 {
				x.lacks(f, "")
			}
		}
		if len(x.skipped) == 0 && (x.runs() || !r.look.repaired) {
			r.look.check(x)
		}
		lacked[r.ID] = x.lacked
		for _, n := range x.skipped {
			n.Rule, n.Name = r.ID, r.Name
			report.NotExamined = append(report.NotExamined, n)
		}
		held, pending := e.judge(r, x, seen)
		report.Anomalies, report.Pending = append(report.Anomalies, held...), append(report.Pending, pending...)
	}
	slices.SortStableFunc(report.Anomalies, worst)
	slices.SortStableFunc(report.Pending, worst)
	e.compare(report, seen, lacked, c.unknown())
	return report
}

// judge makes anomalies of what a rule found, and notes in seen when each of them
// was seen first.
func (e *Examiner) judge(r Rule, x *examination, seen map[identity]sighting) (held, pending []Anomaly) {
	for _, f := range x.found {
		id := identity{r.ID, f.subject}
		if _, twice := seen[id]; twice {
			continue
		}
		first := x.Now
		if before, ok := e.seen[id]; ok {
			first = before.first
		}
		seen[id] = sighting{first: first, extent: max(f.extent, 1)}
		a := Anomaly{
			Rule: r.ID, Name: r.Name, Severity: cmp.Or(f.severity, r.Severity),
			Cluster: x.parent, Subject: f.subject, Message: f.message,
			Explanation: r.Explanation, Since: first, Znodes: f.paths(), Urgent: r.look.urgent,
			Advice: strings.ReplaceAll(cmp.Or(f.advice, r.Advice), "$PARENT", x.parent),
		}
		if !f.since.IsZero() && f.since.Before(first) {
			a.Since = f.since
		}
		if x.Now.Sub(a.Since) >= cmp.Or(f.hold, r.For) {
			held = append(held, a)
		} else {
			pending = append(pending, a)
		}
	}
	whole := identity{r.ID, several}
	if held = x.fold(held, e.seen[whole].raised); len(held) > 0 && held[0].Instances != nil {
		for _, i := range held[0].Instances {
			id := identity{r.ID, i.Subject}
			seen[whole] = sighting{extent: seen[whole].extent + seen[id].extent}
			seen[id] = sighting{first: seen[id].first, folded: true}
		}
	}
	return held, x.fold(pending, false)
}

// worst sorts by severity; rules and their subjects stay in order.
func worst(a, b Anomaly) int { return cmp.Compare(a.Severity.Rank(), b.Severity.Rank()) }

// compare reports what came and went, and remembers what was seen.
func (e *Examiner) compare(report *Report, seen map[identity]sighting, lacked map[string]fact, unknown fact) {
	for _, a := range report.Anomalies {
		id := identity{a.Rule, a.Subject}
		before := e.seen[id]
		if !before.raised || before.lacks != 0 {
			report.Raised = append(report.Raised, a)
		}
		now := sighting{first: seen[id].first, raised: true, anomaly: a, extent: seen[id].extent}
		if before.raised && cmp.Or(worst(before.anomaly, a), now.extent-before.extent) < 0 {
			now.anomaly, now.extent = before.anomaly, before.extent
		}
		seen[id] = now
	}
	for id, before := range e.seen {
		lost := lacked[id.rule] &^ e.unknown
		switch {
		case !before.raised || seen[id].raised || seen[id].folded:
		case before.lacks&unknown != 0: // if it lasts, it has all the while
			seen[id] = before
		case before.lacks == 0 && lost != 0:
			before.lacks = lost
			seen[id] = before
			report.Doubtful = append(report.Doubtful, before.anomaly)
		default:
			report.Cleared = append(report.Cleared, before.anomaly)
		}
	}
	for _, gone := range [][]Anomaly{report.Cleared, report.Doubtful} {
		slices.SortFunc(gone, func(a, b Anomaly) int {
			return cmp.Or(worst(a, b), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Subject, b.Subject))
		})
	}
	e.seen, e.unknown = seen, unknown
}
