package monitor

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file redacts findings for visitors. A finding's text can name protected znodes, tables or servers. So a cluster
// with secrets gets a second evaluator, which sees only the public view, and therefore cannot name anything else.
// Visitors get the text of the second evaluator's findings. The main evaluator alone decides what is wrong.

// redaction holds the redacted findings of one cluster.
type redaction struct {
	// generation is that of hbasemodel.Secrecy when the redaction was created, or -1 for a cluster that is gone. It
	// never changes: a new generation gets a new redaction.
	generation int
	evaluator  *doctor.Evaluator // used only under evaluations.running

	// mu guards the remaining fields.
	mu       sync.Mutex
	redacted map[findingKey]doctor.Anomaly // the second evaluator's findings, by the main one's
	evidence doctor.Verdict                // the result of gather for the public view
}

// findingKey identifies a finding by its message, as in an event, or else by its subject and start.
type findingKey struct {
	rule, message, subject string
	since                  int64
}

func byMessage(a doctor.Anomaly) findingKey { return findingKey{rule: a.Rule, message: a.Message} }

func byStart(a doctor.Anomaly) findingKey {
	return findingKey{rule: a.Rule, subject: a.Subject, since: a.Since.UnixMilli()}
}

// maxRedacted bounds redaction.redacted. A finding that has been dropped from it is described by its rule alone.
const maxRedacted = 8192

// redactionOf returns the redaction of a cluster, or nil if it has none. The result may be out of date.
func (l *Monitor) redactionOf(parent string) *redaction {
	w, _ := l.redactions.Load(parent)
	found, _ := w.(*redaction)
	return found
}

// forgetRedaction frees the redaction of a cluster that is gone. Its events still count as having secrets.
func (l *Monitor) forgetRedaction(parent string) {
	if l.redactionOf(parent) != nil {
		l.redactions.Store(parent, &redaction{generation: -1})
	}
}

// redact runs the second evaluator on the public part of x, if the main evaluator's report may name something
// protected.
func (l *Monitor) redact(x doctor.Input, report *doctor.Report, found *assessment) {
	parent, v := found.Cluster, l.public()
	generation, w := v.model.Secrecy(parent).Generation, l.redactionOf(parent)
	acls := v.checkACLs(context.Background())
	elsewhere, misses := acls.namesProtected(), apitypes.Completeness{}
	if x.Traffic != nil && len(found.Rows)+len(found.Pending) > 0 { // findings quote the paths that clients miss
		x.Traffic = new(*x.Traffic)
		x.Traffic.Misses = withhold(acls, &misses, x.Traffic.Misses, func(m hbasemodel.Miss) string { return m.Path })
	}
	secret := generation > 0 || w != nil || misses.Hidden > 0 || slices.ContainsFunc(report.Raised, elsewhere)
	if !v.visitor || !secret {
		return
	}
	if w == nil || w.generation != generation {
		w = &redaction{generation: generation, evaluator: doctor.NewEvaluator(*l.o.Thresholds)}
		l.redactions.Store(parent, w)
	}
	var err error
	if x.Snapshot, err = v.model.Snapshot(parent); err != nil { // visitors do not see this cluster
		return
	}
	x.Events = slices.DeleteFunc(slices.Clone(x.Events), func(e hbasemodel.Event) bool {
		next := v.model.Events(e.ID-1, 1).Events
		return len(next) == 0 || next[0].ID != e.ID
	})
	x.Sessions = slices.Clone(x.Sessions)
	for i, s := range x.Sessions {
		x.Sessions[i] = new(*s)
	}
	v.model.Roles(x.Sessions)
	for _, s := range x.Sessions {
		v.hidePorts(s)
		s.Ephemerals = nil
	}
	second := w.evaluator.Evaluate(&x)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.evidence = gather(&x); w.redacted == nil || len(w.redacted) > maxRedacted {
		w.redacted = map[findingKey]doctor.Anomaly{}
	}
	current := slices.DeleteFunc(slices.Concat(second.Anomalies, second.Pending, second.Silenced), elsewhere)
	w.pair(byStart, slices.Concat(found.Rows, found.Pending, found.Silenced), current)
	w.pair(byMessage, report.Raised, current)
	w.pair(byMessage, slices.Concat(report.Cleared, report.Doubtful),
		slices.DeleteFunc(slices.Concat(second.Cleared, second.Doubtful), elsewhere))
}

// pair stores the redacted form of each finding in first. That is the finding in second with the same subject or, if
// the subject is hidden, the same start. The caller holds w.mu.
func (w *redaction) pair(key func(doctor.Anomaly) findingKey, first, second []doctor.Anomaly) {
	for _, a := range first {
		i := slices.IndexFunc(second, func(b doctor.Anomaly) bool { return sameFinding(a, b) })
		if i < 0 {
			i = slices.IndexFunc(second, func(b doctor.Anomaly) bool {
				return a.Rule == b.Rule && a.Since.Equal(b.Since) && !containsFinding(first, b)
			})
		}
		if i >= 0 {
			w.redacted[key(a)] = second[i]
			second = slices.Concat(second[:i], second[i+1:])
		}
	}
}

// namesProtected returns a predicate for findings that name a protected znode outside their cluster.
func (s *aclCheck) namesProtected() func(doctor.Anomaly) bool {
	return func(a doctor.Anomaly) bool {
		return slices.ContainsFunc(a.Znodes, func(at string) bool {
			return !znodepaths.Within(at, a.Cluster) && !s.mayName(at)
		})
	}
}

// hasSecrets reports whether the main evaluator's findings about a cluster may name something protected.
func (l *Monitor) hasSecrets(parent string) bool {
	return l.model.Secrecy(parent).Generation > 0 || l.redactionOf(parent) != nil ||
		l.Latest().redactionOf(parent) != nil
}

// redactedFinding returns the second evaluator's form of a finding, if there is one.
func (l *Monitor) redactedFinding(a doctor.Anomaly) (doctor.Anomaly, bool) {
	for _, of := range []*Monitor{l, l.Latest()} {
		if w := of.redactionOf(a.Cluster); w != nil && w.generation == of.model.Secrecy(a.Cluster).Generation {
			if redacted, known := w.get(a); known {
				return redacted, true
			}
		}
	}
	return doctor.Anomaly{}, false
}

func (w *redaction) get(a doctor.Anomaly) (doctor.Anomaly, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	redacted, known := w.redacted[byStart(a)]
	if exact, is := w.redacted[byMessage(a)]; is {
		return exact, true
	}
	return redacted, known
}

func (w *redaction) lastEvidence() doctor.Verdict {
	if w == nil {
		return doctor.Verdict{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.evidence
}

// hiddenSubject is the subject of a finding that has no redacted form.
const hiddenSubject = "(hidden)"

// publicFinding returns a finding as l may show it. Its rule, severity and times stay as they are.
func (l *Monitor) publicFinding(s *aclCheck, a doctor.Anomaly) doctor.Anomaly {
	if !l.visitor || !l.hasSecrets(a.Cluster) && !s.namesProtected()(a) {
		return a
	}
	redacted, known := l.redactedFinding(a)
	if !known || s.namesProtected()(redacted) { // a znode may have been protected since
		redacted = doctor.Anomaly{}
		redacted.Subject, redacted.Advice = hiddenSubject, "You need the details; "+textfmt.VisitorAdvice()+"."
		redacted.Summary = "The doctor has found " + strings.ReplaceAll(a.Name, "-", " ") + " (" + a.Rule + ")"
		redacted.Message = redacted.Summary + ". The details are " + textfmt.HiddenFromVisitors + "."
	}
	redacted.Rule, redacted.Name, redacted.Cluster, redacted.Explanation = a.Rule, a.Name, a.Cluster, a.Explanation
	redacted.Severity, redacted.Since, redacted.Urgent = a.Severity, a.Since, a.Urgent
	redacted.Early, redacted.Stale = a.Early, a.Stale
	if a.CauseCluster != "" { // it keeps the finding from paging
		redacted.CauseCluster = cmp.Or(redacted.CauseCluster, hiddenSubject)
	}
	if len(redacted.Instances) != len(a.Instances) {
		redacted.Instances = nil
		for _, i := range a.Instances {
			redacted.Instances = append(redacted.Instances, doctor.Instance{
				Subject: hiddenSubject, Severity: i.Severity, Message: redacted.Message, Since: i.Since,
			})
		}
	}
	return redacted
}

// publicNote implements hbasemodel.Visitor.Note.
func (l *Monitor) publicNote(e hbasemodel.Event) string {
	a := doctor.Anomaly{Cluster: e.Cluster, Rule: e.Name, Message: e.Note}
	var forgotten bool
	a.Znodes, forgotten = l.quoted.get(a)
	elsewhere := l.checkACLs(context.Background()).namesProtected()
	if !forgotten && !l.hasSecrets(e.Cluster) && !elsewhere(a) {
		return e.Note
	}
	if redacted, known := l.redactedFinding(a); known && !elsewhere(redacted) {
		return redacted.Message
	}
	return "The details are " + textfmt.HiddenFromVisitors + "."
}

// publicAssessment redacts an assessment for a visitor. It copies the slices before it changes them, because they are
// shared.
func (l *Monitor) publicAssessment(a *assessment) {
	s := l.checkACLs(context.Background())
	for _, rows := range []*[]doctor.Anomaly{&a.Rows, &a.Pending, &a.Silenced} {
		*rows = slices.Clone(*rows)
		for i, row := range *rows {
			(*rows)[i] = l.publicFinding(s, row)
		}
	}
	a.Ended = slices.Clone(a.Ended)
	for i, e := range a.Ended {
		a.Ended[i].Anomaly = l.publicFinding(s, e.Anomaly)
	}
	a.Verdict = decide(a.Verdict, a.Rows)
	if !l.hasSecrets(a.Cluster) {
		return
	}
	v, second := &a.Verdict, l.redactionOf(a.Cluster).lastEvidence()
	if v.Omitted != second.Omitted {
		v.Omitted = textfmt.Withhold(v.Omitted)
	}
	if v.Regions != nil && v.Unchecked != second.Unchecked {
		v.Unchecked = textfmt.Withhold(v.Unchecked)
	}
	all := len(v.Absent)
	v.Missing, v.Absent, v.LeftAlone = nil, nil, nil
	public, err := l.model.Snapshot(a.Cluster)
	whole, gone := l.base.model.Cluster(a.Cluster)
	if err != nil || gone != nil {
		return
	}
	if v.Absent = absentNames(public); len(v.Absent) < all {
		v.Absent = append(v.Absent, "a server that is "+textfmt.HiddenFromVisitors)
	}
	v.Missing, a.NotExamined = serverstate.Missing(public, l.Now()), slices.Clone(a.NotExamined)
	for i, n := range a.NotExamined {
		if n.Reason == serverstate.DescribeUnread(whole) { // what even hquorum's own login may not read
			a.NotExamined[i].Reason = serverstate.DescribeUnread(public.Cluster)
		}
	}
}

// maxQuoted bounds the entries of quotedZnodes.
const maxQuoted = 8192

// quotedZnodes remembers the znodes of findings that name a znode outside their cluster. An event has only a finding's
// message, and visitors must not see that message once such a znode is protected.
type quotedZnodes struct {
	mu     sync.Mutex
	znodes map[findingKey][]string // a key with only a rule means that some of its findings were forgotten
}

func (q *quotedZnodes) add(a doctor.Anomaly) {
	if slices.ContainsFunc(a.Znodes, func(at string) bool { return !znodepaths.Within(at, a.Cluster) }) {
		q.addAll(map[findingKey][]string{byMessage(a): a.Znodes})
	}
}

func (q *quotedZnodes) recall(earlier *quotedZnodes) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	q.addAll(earlier.znodes)
}

func (q *quotedZnodes) addAll(more map[findingKey][]string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if all := q.znodes; all == nil || len(all) >= maxQuoted {
		q.znodes = map[findingKey][]string{}
		for key := range all {
			q.znodes[findingKey{rule: key.rule}] = nil
		}
	}
	maps.Copy(q.znodes, more)
}

func (q *quotedZnodes) get(a doctor.Anomaly) (znodes []string, forgotten bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	znodes, known := q.znodes[byMessage(a)]
	_, lossy := q.znodes[findingKey{rule: a.Rule}]
	return znodes, !known && lossy
}
