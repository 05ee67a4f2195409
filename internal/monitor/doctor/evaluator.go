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

// This file turns the raw findings of the rules into a Report. The Evaluator tracks each finding across evaluations,
// holds it back until it has lasted long enough, applies --silence, folds many findings of one rule into one, and
// reports what was raised and cleared.

// check is the executable part of a Rule.
type check struct {
	// needs are the facts without which the rule is skipped.
	needs fact
	// ifRunning means that the rule applies only while HBase runs. A running cluster repairs the condition by itself.
	// After a shutdown the condition remains, and is harmless.
	ifRunning bool
	// exceptJobs means that the rule is about the behaviour of HBase, and does not apply to a job's parent znode.
	exceptJobs bool
	// keepAdvice means that a finding's own advice is not a repair, and so still applies when the finding is stale.
	keepAdvice bool
	// urgent sets Urgent in its findings.
	urgent bool
	// groupText completes the summary "3 servers …" if the rule fires for several servers.
	groupText string
	find      func(*evaluation)
}

// clusterRules returns all rules about a cluster, grouped by topic.
func clusterRules(t Thresholds) []Rule {
	return slices.Concat(
		masters(t), regionServers(t), assignment(t), reachability(t), faults(), metaAndTables(t), splitting(t),
		replication(t), bounds(t), locks(t), access(t),
	)
}

// Rules returns all rules about a cluster, with the default thresholds. Their Advice has $PARENT where a finding's
// advice has the cluster's parent znode.
func Rules() []Rule { return slices.Clone(defaultRules()) }

var defaultRules = sync.OnceValue(func() []Rule { return clusterRules(DefaultThresholds()) })

// CanCauseOutage reports whether the findings of the rule with that ID can make servers fail, or keep regions from
// serving. It is true for an unknown ID, which a later release may have recorded.
func CanCauseOutage(id string) bool {
	cannot := func(r Rule) bool { return r.ID == id && r.outage == cannotCause }
	return !slices.ContainsFunc(defaultRules(), cannot) && !slices.ContainsFunc(memberRules, cannot)
}

// CheckSilence returns an error unless each entry is RULE or RULE=NAME. RULE is a rule's ID or name. NAME is a host, a
// host:port, a table, a cluster's parent, or the Subject of a finding.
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

// Evaluator repeatedly evaluates one cluster, or the quorum itself. Create it with NewEvaluator. It is not safe for
// concurrent use.
type Evaluator struct {
	thresholds Thresholds
	rules      []Rule
	// tracked holds the findings of the last evaluation by subject, before folding. It includes pending and stale ones.
	tracked map[ruleRun]map[string]trackedFinding
	// raised holds the Anomalies of the last Report, except the early ones.
	raised map[identity]raisedFinding
}

// ruleRun identifies one run of a rule: for the findings that count, or for the silenced ones.
type ruleRun struct {
	rule        string
	forSilenced bool
}

// identity is the part of a finding that never changes while it lasts.
type identity struct{ rule, subject string }

// trackedFinding is the latest state of a finding, with its history.
type trackedFinding struct {
	finding
	firstSeen time.Time // when the rule first found it
	held      bool      // it has lasted long enough to be raised
	lacked    fact      // the facts that were missing when the rule last found it
}

// raisedFinding is a finding that has been raised, as it was at its worst.
type raisedFinding struct {
	worst    Anomaly
	affected int  // how many things it affected then
	stale    bool // it cannot be checked now
}

// NewEvaluator returns an Evaluator without any findings.
func NewEvaluator(t Thresholds) *Evaluator {
	return &Evaluator{thresholds: t, rules: clusterRules(t), tracked: map[ruleRun]map[string]trackedFinding{}}
}

// Report is the result of evaluating one Input.
type Report struct {
	// Anomalies are sorted by severity, the worst first; then causes before consequences; then in the order of the
	// rules; then the oldest first. Pending have not lasted long enough yet, and are sorted likewise.
	Anomalies, Pending []Anomaly
	// Silenced are the findings that the Input's Silence keeps out of Anomalies.
	Silenced    []Anomaly
	NotExamined []NotExamined
	// Raised and Cleared have begun and ended since the previous Input. Doubtful have become Stale; they are raised
	// again, or cleared, when the evidence is back. Cleared and Doubtful describe each finding as it was at its worst.
	Raised, Cleared, Doubtful []Anomaly
}

// Evaluate applies all rules to an Input, which must be later than the previous one.
func (e *Evaluator) Evaluate(c *Input) *Report {
	x := newEvaluation(c, e.thresholds)
	report := &Report{Anomalies: []Anomaly{}, Pending: []Anomaly{}, NotExamined: []NotExamined{}}
	rules := e.rules
	if c.Members != nil {
		rules = memberRules
	}
	for _, r := range rules {
		x.silence, x.forSilenced = SilencedBy(c.Silence, r.ID, r.Name), false
		x.unmatched = slices.Clone(x.silence)
		found, pending := e.apply(r, x)
		for _, n := range x.skipped {
			n.Rule, n.Name = r.ID, r.Name
			report.NotExamined = append(report.NotExamined, n)
		}
		if x.silence != nil {
			var silenced []Anomaly
			found, silenced = e.applySilence(r, x, found)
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

// applySilence runs a rule a second time, for the silenced subjects. It also silences whole findings by their subject
// or their cluster. The remaining findings get the list of the entries that have matched nothing.
func (e *Evaluator) applySilence(r Rule, x *evaluation, found []Anomaly) (counted, silenced []Anomaly) {
	x.forSilenced = true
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

// apply runs a rule, and returns the findings that count and those that are still pending.
func (e *Evaluator) apply(r Rule, x *evaluation) (found, pending []Anomaly) {
	x.found, x.skipped, x.lacked = nil, nil, 0
	for _, f := range facts {
		if r.check.needs&f != 0 {
			x.lacks(f, "")
		}
	}
	x.skipHidden(r.ID)
	if len(x.skipped) == 0 && (!r.check.ifRunning || x.hbaseRuns()) && (!r.check.exceptJobs || !x.belongsToJob()) {
		r.check.find(x)
	}
	key := ruleRun{r.ID, x.forSilenced}
	e.tracked[key] = x.track(r, e.tracked[key])
	for _, s := range e.tracked[key] {
		a := r.anomaly(s.finding, x.parent)
		a.Advice += x.abandonAdvice()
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
	return x.fold(r, found, folded && !x.forSilenced), x.fold(r, pending, false)
}

// track merges the findings of the current rule with those from the previous evaluation, by subject. Missing evidence
// resolves nothing: a finding stays if the rule now lacks a fact that it had when it made that finding.
func (x *evaluation) track(r Rule, before map[string]trackedFinding) map[string]trackedFinding {
	if len(x.found)+len(before) == 0 {
		return nil
	}
	all := map[string]trackedFinding{}
	for subject, s := range before {
		if s.held && x.lacked&^s.lacked != 0 {
			s.stale = true
			if !r.check.keepAdvice {
				s.advice = "" // a repair needs current evidence
			}
			all[subject] = s
		}
	}
	for _, f := range slices.Backward(x.found) { // the first finding for a subject counts
		was := before[f.subject]
		first := cmp.Or(was.firstSeen, x.Now)
		if f.since.IsZero() || f.since.After(first) {
			f.since = first
		}
		held := was.held || x.Now.Sub(f.since) >= cmp.Or(f.hold, r.For)
		all[f.subject] = trackedFinding{f, first, held, x.lacked | x.unknown()}
	}
	return all
}

// anomaly converts a finding of the rule to its public form.
func (r Rule) anomaly(f finding, parent string) Anomaly {
	return Anomaly{
		Rule: r.ID, Name: r.Name, Severity: cmp.Or(f.severity, r.Severity), Cluster: parent, Subject: f.subject,
		Summary: clip(f.summary), Message: f.summary + "." + f.detail, Explanation: r.Explanation,
		Advice: strings.ReplaceAll(cmp.Or(f.advice, r.Advice), "$PARENT", parent),
		Since:  f.since, Znodes: f.paths(), Urgent: r.check.urgent, Stale: f.stale, CauseCluster: f.causeCluster,
	}
}

// worst orders findings by severity, the worst first. A stable sort keeps the order of rules and subjects.
func worst(a, b Anomaly) int { return cmp.Compare(a.Severity.Rank(), b.Severity.Rank()) }

// compare fills in Raised, Cleared and Doubtful, and remembers each finding at its worst.
func (e *Evaluator) compare(report *Report) {
	raised := map[identity]raisedFinding{}
	for _, a := range report.Anomalies {
		if a.Early {
			continue
		}
		id, seen := identity{a.Rule, a.Subject}, e.tracked[ruleRun{rule: a.Rule}]
		now := raisedFinding{a, seen[a.Subject].affected, a.Stale}
		for _, i := range a.Instances {
			now.affected += max(seen[i.Subject].affected, 1)
		}
		before, known := e.raised[id]
		if known && (a.Stale || cmp.Or(worst(before.worst, a), now.affected-before.affected) < 0) {
			now.worst, now.affected = before.worst, before.affected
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
		if folded := e.tracked[ruleRun{rule: id.rule}][id.subject].held; !lasts && !folded {
			report.Cleared = append(report.Cleared, before.worst)
		}
	}
	slices.SortFunc(report.Cleared, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Subject, b.Subject))
	})
	e.raised = raised
}

const (
	// maxUnfolded is how many subjects of one rule are reported as separate findings.
	maxUnfolded = 3
	// several is the Subject of a folded finding.
	several = "several"
)

// fold sorts the findings of a rule, the worst and oldest first, and merges them into one if there are many. folded
// means that they were merged before. They then stay merged until the last is resolved.
func (x *evaluation) fold(r Rule, all []Anomaly, folded bool) []Anomaly {
	slices.SortFunc(all, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), a.Since.Compare(b.Since), cmp.Compare(a.Subject, b.Subject))
	})
	switch groupText := x.groupTextOf(r); { // the first one may become the headline
	case len(all) < 2:
	case groupText != "":
		all[0].Summary = textfmt.Number(len(all)) + " servers " + groupText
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
		one.Znodes = capPaths(append(one.Znodes, a.Znodes...))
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

// groupTextOf returns the groupText that all findings of the current rule share, or else the rule's own.
func (x *evaluation) groupTextOf(r Rule) string {
	differs := func(f finding) bool { return f.groupText != x.found[0].groupText }
	if len(x.found) == 0 || slices.ContainsFunc(x.found, differs) {
		return r.check.groupText
	}
	return cmp.Or(x.found[0].groupText, r.check.groupText)
}

// describe counts some live servers, and names the failure domains that set them apart from the other region servers.
func (x *evaluation) describe(servers []payload.ServerName) string {
	among := make(map[payload.ServerName]bool, len(servers))
	var affected, others []serverstate.Placement
	for _, s := range servers {
		among[s] = true
		affected = append(affected, x.placement(s))
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		if !among[r.Server] {
			others = append(others, x.placement(r.Server))
		}
	}
	return strings.TrimSuffix(serverstate.FindSharedDomains(affected, others).Describe(len(servers), "servers"), ",")
}

// placement returns the host, address and member of a live server.
func (x *evaluation) placement(name payload.ServerName) serverstate.Placement {
	k := serverstate.Placement{Host: name.Host}
	if r := x.servers[name]; r != nil && x.sessions[r.Session] != nil {
		k.Address, k.Member = x.sessions[r.Session].Address, x.sessions[r.Session].Keeper()
	}
	return k
}
