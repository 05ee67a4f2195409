package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// look is how to look for what a Rule says.
type look struct {
	// needs are the facts without which there is nothing to look at.
	needs fact
	// repaired: a running cluster mends it by itself. After a shutdown it stays as it is, and
	// nothing is wrong.
	repaired bool
	// cautious means that a finding's own advice is no repair, and so still holds when the finding is stale.
	cautious bool
	// urgent is the Urgent of its anomalies.
	urgent bool
	// together completes the summary "3 servers …" if several have the problem.
	together string
	check    func(*examination)
}

// table gives all rules, by their families.
func table(t Thresholds) []Rule {
	return slices.Concat(
		masters(t), regionServers(t), assignment(t), reachability(t), faults(), metaAndTables(t), splitting(t),
		replication(t), bounds(t), locks(t), access(t),
	)
}

// Rules gives all rules with the default thresholds. Advice says $PARENT where an
// anomaly's says the cluster's parent.
func Rules() []Rule { return slices.Clone(defaultRules()) }

var defaultRules = sync.OnceValue(func() []Rule { return table(DefaultThresholds()) })

// CanCauseOutage reports whether what the rule with that ID finds can make servers fail, or keep regions from serving.
// It is true for an unknown ID, which a later release may have recorded.
func CanCauseOutage(id string) bool {
	cannot := func(r Rule) bool { return r.ID == id && r.outage == cannotCause }
	return !slices.ContainsFunc(defaultRules(), cannot) && !slices.ContainsFunc(memberRules, cannot)
}

// CheckSilence returns an error unless each entry is RULE or RULE=NAME. RULE is a rule's ID or name. NAME is a host, a
// host:port, a table, a cluster's parent, or the Subject of an anomaly.
func CheckSilence(entries []string) error {
	for _, entry := range SilenceEntries(entries) {
		named := func(r doctor.Rule) bool { return SilencedBy([]string{entry}, r.ID, r.Name) != nil }
		if !slices.ContainsFunc(AllRules(), named) || strings.HasSuffix(entry, "=") {
			return fmt.Errorf("%q is not RULE, RULE=HOST, RULE=HOST:PORT or RULE=TABLE: "+
				"hquorum doctor --rules lists the rules", entry)
		}
	}
	return nil
}

// Evaluator examines one cluster, or the quorum itself, again and again. Make it with NewEvaluator.
type Evaluator struct {
	thresholds Thresholds
	table      []Rule
	seen       map[run]map[string]sighting // in the last Input, by subject
	raised     map[identity]record
}

// run is a rule's search for the findings that count, or for the silenced ones.
type run struct {
	rule  string
	muted bool
}

// identity is what stays of an anomaly while it lasts.
type identity struct{ rule, subject string }

// sighting is a finding as it was last seen.
type sighting struct {
	finding
	first  time.Time // when it was seen first
	held   bool      // it has lasted long enough
	lacked fact      // what the rule did not need to find it
}

// record is an anomaly that has been raised, as it was at its worst.
type record struct {
	worst  Anomaly
	extent int  // how many things it affected then
	stale  bool // it cannot be checked now
}

// NewEvaluator makes an Evaluator that has seen nothing yet.
func NewEvaluator(t Thresholds) *Evaluator {
	return &Evaluator{thresholds: t, table: table(t), seen: map[run]map[string]sighting{}}
}

// Report is what an Evaluator says of a Input.
type Report struct {
	// Anomalies are sorted: the worst first, causes before consequences, then as the rules are, the oldest
	// first. So are Pending, which have not held for long enough yet.
	Anomalies, Pending []Anomaly
	// Silenced would be Anomalies but for the Input's Silence.
	Silenced    []Anomaly
	NotExamined []NotExamined
	// Raised and Cleared are what came and went since the Input before. Doubtful is what has become Stale; it is raised
	// again, or cleared, when the evidence is back.
	// Cleared and Doubtful describe each problem as it was at its worst.
	Raised, Cleared, Doubtful []Anomaly
}

// Evaluate looks at a Input, which must be later than the one before.
func (e *Evaluator) Evaluate(c *Input) *Report {
	x := newExamination(c, e.thresholds)
	report := &Report{Anomalies: []Anomaly{}, Pending: []Anomaly{}, NotExamined: []NotExamined{}}
	rules := e.table
	if c.Members != nil {
		rules = memberRules
	}
	for _, r := range rules {
		x.silence, x.muted = SilencedBy(c.Silence, r.ID, r.Name), false
		x.unmatched = slices.Clone(x.silence)
		found, pending := e.apply(r, x)
		for _, n := range x.skipped {
			n.Rule, n.Name = r.ID, r.Name
			report.NotExamined = append(report.NotExamined, n)
		}
		if x.silence != nil {
			var silenced []Anomaly
			found, silenced = e.mute(r, x, found)
			report.Silenced = append(report.Silenced, silenced...)
		}
		report.Anomalies, report.Pending = append(report.Anomalies, found...), append(report.Pending, pending...)
	}
	warnOfClaims(report.Anomalies)
	x.link(report.Anomalies)
	slices.SortStableFunc(report.Pending, worst)
	e.compare(report)
	return report
}

// mute runs a rule again for what is silenced. It also silences whole anomalies by their subject or their cluster, and
// lets the others name the entries that have matched nothing.
func (e *Evaluator) mute(r Rule, x *examination, found []Anomaly) (counted, silenced []Anomaly) {
	x.muted = true
	silenced, _ = e.apply(r, x)
	for _, a := range found {
		if x.wants(a.Subject, a.Cluster) {
			silenced = append(silenced, a)
		} else {
			counted = append(counted, a)
		}
	}
	for i := range counted {
		for _, name := range x.unmatched {
			counted[i].Unmatched = append(counted[i].Unmatched, r.ID+"="+name)
		}
	}
	return counted, silenced
}

// apply runs a rule, and returns the anomalies that count and those that do not yet.
func (e *Evaluator) apply(r Rule, x *examination) (found, pending []Anomaly) {
	x.found, x.skipped, x.lacked = nil, nil, 0
	for _, f := range facts {
		if r.look.needs&f != 0 {
			x.lacks(f, "")
		}
	}
	x.skipHidden(r.ID)
	if len(x.skipped) == 0 && (!r.look.repaired || x.runs()) {
		r.look.check(x)
	}
	key := run{r.ID, x.muted}
	e.seen[key] = x.sightings(r, e.seen[key])
	for _, s := range e.seen[key] {
		a := r.anomaly(s.finding, x.parent)
		a.Advice += x.wayOut()
		switch {
		case s.held:
			found = append(found, a)
		case s.early != "" && !x.comingUp():
			a.Severity, a.Early = s.early, true
			found = append(found, a)
		default:
			pending = append(pending, a)
		}
	}
	_, folded := e.raised[identity{r.ID, several}]
	return x.fold(r, found, folded && !x.muted), x.fold(r, pending, false)
}

// sightings returns what the rule at work has found, by subject. Missing evidence resolves nothing: a finding stays if
// the rule now lacks a fact that it had when it made that finding.
func (x *examination) sightings(r Rule, before map[string]sighting) map[string]sighting {
	if len(x.found)+len(before) == 0 {
		return nil
	}
	all := map[string]sighting{}
	for subject, s := range before {
		if s.held && x.lacked&^s.lacked != 0 {
			s.stale = true
			if !r.look.cautious {
				s.advice = "" // a repair needs current evidence
			}
			all[subject] = s
		}
	}
	for _, f := range slices.Backward(x.found) { // the first finding for a subject counts
		was := before[f.subject]
		first := cmp.Or(was.first, x.Now)
		if f.since.IsZero() || f.since.After(first) {
			f.since = first
		}
		held := was.held || x.Now.Sub(f.since) >= cmp.Or(f.hold, r.For)
		all[f.subject] = sighting{f, first, held, x.lacked | x.unknown()}
	}
	return all
}

// anomaly words a finding of the rule.
func (r Rule) anomaly(f finding, parent string) Anomaly {
	return Anomaly{
		Rule: r.ID, Name: r.Name, Severity: cmp.Or(f.severity, r.Severity), Cluster: parent, Subject: f.subject,
		Summary: clip(f.summary), Message: f.summary + "." + f.detail, Explanation: r.Explanation,
		Advice: strings.ReplaceAll(cmp.Or(f.advice, r.Advice), "$PARENT", parent),
		Since:  f.since, Znodes: f.paths(), Urgent: r.look.urgent, Stale: f.stale,
	}
}

// worst sorts by severity; rules and their subjects stay in order.
func worst(a, b Anomaly) int { return cmp.Compare(a.Severity.Rank(), b.Severity.Rank()) }

// compare reports what came and went, and remembers each anomaly at its worst.
func (e *Evaluator) compare(report *Report) {
	raised := map[identity]record{}
	for _, a := range report.Anomalies {
		if a.Early {
			continue
		}
		id, seen := identity{a.Rule, a.Subject}, e.seen[run{rule: a.Rule}]
		now := record{a, seen[a.Subject].extent, a.Stale}
		for _, i := range a.Instances {
			now.extent += max(seen[i.Subject].extent, 1)
		}
		before, known := e.raised[id]
		if known && (a.Stale || cmp.Or(worst(before.worst, a), now.extent-before.extent) < 0) {
			now.worst, now.extent = before.worst, before.extent
		}
		switch {
		case a.Stale && !before.stale:
			report.Doubtful = append(report.Doubtful, now.worst)
		case !known, before.stale && !a.Stale:
			report.Raised = append(report.Raised, a)
		}
		raised[id] = now
	}
	for id, before := range e.raised {
		_, lasts := raised[id]
		if folded := e.seen[run{rule: id.rule}][id.subject].held; !lasts && !folded {
			report.Cleared = append(report.Cleared, before.worst)
		}
	}
	slices.SortFunc(report.Cleared, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Subject, b.Subject))
	})
	e.raised = raised
}

const (
	// maxUnfolded is how many subjects of one rule are reported as separate problems.
	maxUnfolded = 3
	// several is the Subject of a folded problem.
	several = "several"
)

// fold sorts the anomalies of a rule, the worst and oldest first, and merges them into one if there are many. folded
// means that they were merged before. They then stay merged until the last is resolved.
func (x *examination) fold(r Rule, all []Anomaly, folded bool) []Anomaly {
	slices.SortFunc(all, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), a.Since.Compare(b.Since), cmp.Compare(a.Subject, b.Subject))
	})
	switch together := x.togetherOf(r); { // the first one may become the headline
	case len(all) < 2:
	case together != "":
		all[0].Summary = textfmt.Number(len(all)) + " servers " + together
	default:
		all[0].Summary += " (one of " + textfmt.Number(len(all)) + " such cases)"
	}
	if len(all) == 0 || len(all) <= maxUnfolded && !folded {
		return all
	}
	since := slices.MinFunc(all, func(a, b Anomaly) int { return a.Since.Compare(b.Since) }).Since
	one := all[0]
	one.Subject, one.Since, one.Znodes = several, since, nil
	var servers []payload.ServerName
	for _, a := range all {
		one.Instances = append(one.Instances,
			Instance{Subject: a.Subject, Severity: a.Severity, Message: a.Message, Since: a.Since})
		one.Znodes = few(append(one.Znodes, a.Znodes...))
		if s, err := payload.ParseServerName(a.Subject); err == nil {
			servers = append(servers, s)
		}
	}
	switch {
	case len(all) == 1:
	case len(servers) == len(all) && x.Members == nil:
		one.Message += " In all, this affects " + x.describe(servers) + "."
	default:
		one.Message += " In all, there are " + count(len(all), "such case.", "such cases.")
	}
	return []Anomaly{one}
}

// togetherOf returns the words for all findings of the rule at work.
func (x *examination) togetherOf(r Rule) string {
	differs := func(f finding) bool { return f.together != x.found[0].together }
	if len(x.found) == 0 || slices.ContainsFunc(x.found, differs) {
		return r.look.together
	}
	return cmp.Or(x.found[0].together, r.look.together)
}

// describe counts some live servers, and says what sets them apart from the other region servers.
func (x *examination) describe(servers []payload.ServerName) string {
	among := make(map[payload.ServerName]bool, len(servers))
	var affected, others []serverstate.Placement
	for _, s := range servers {
		among[s] = true
		affected = append(affected, x.kin(s))
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		if !among[r.Server] {
			others = append(others, x.kin(r.Server))
		}
	}
	return strings.TrimSuffix(serverstate.FindSharedDomains(affected, others).Describe(len(servers), "servers"), ",")
}

// kin returns the host, address and member of a live server.
func (x *examination) kin(name payload.ServerName) serverstate.Placement {
	k := serverstate.Placement{Host: name.Host}
	if r := x.servers[name]; r != nil && x.sessions[r.Session] != nil {
		k.Address, k.Member = x.sessions[r.Session].Address, x.sessions[r.Session].Keeper()
	}
	return k
}
