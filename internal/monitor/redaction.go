package monitor

import (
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

// wording has words for the findings of a cluster that has secrets. They come from a second doctor, which sees only
// the public view, and so cannot name anything else. The first doctor alone decides what is wrong.
type wording struct {
	generation int // see hbasemodel.Secrecy
	examiner   *doctor.Evaluator

	mu       sync.Mutex
	twins    map[findingKey]doctor.Anomaly // the second doctor's findings, by the first one's
	evidence doctor.Verdict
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

// maxTwins bounds a wording. Findings that it has forgotten are described by their rule alone.
const maxTwins = 8192

// wordingOf returns the wording of a cluster, or nil if it has none. The result may be out of date.
func (l *Monitor) wordingOf(parent string) *wording {
	w, _ := l.wordings.Load(parent)
	found, _ := w.(*wording)
	return found
}

// forgetWords frees the wording of a cluster that is gone. Its events still count as having secrets.
func (l *Monitor) forgetWords(parent string) {
	if l.wordingOf(parent) != nil {
		l.wordings.Store(parent, &wording{generation: -1})
	}
}

// reword lets the second doctor examine a case, if the first one's report may name something protected.
func (l *Monitor) reword(x doctor.Input, report *doctor.Report, found *assessment) {
	parent, v := found.Cluster, l.public()
	generation, w := v.model.Secrecy(parent).Generation, l.wordingOf(parent)
	rights := v.survey(context.Background())
	elsewhere, misses := rights.namesProtected(), apitypes.Completeness{}
	if x.Traffic != nil && len(found.Rows)+len(found.Pending) > 0 { // findings quote the paths that clients miss
		x.Traffic = new(*x.Traffic)
		x.Traffic.Misses = withhold(rights, &misses, x.Traffic.Misses, func(m hbasemodel.Miss) string { return m.Path })
	}
	secret := generation > 0 || w != nil || misses.Hidden > 0 || slices.ContainsFunc(report.Raised, elsewhere)
	if !v.visitor || !secret {
		return
	}
	if w == nil || w.generation != generation {
		w = &wording{generation: generation, examiner: doctor.NewEvaluator(*l.o.Thresholds)}
		l.wordings.Store(parent, w)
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
	second := w.examiner.Evaluate(&x)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.evidence = gather(&x); w.twins == nil || len(w.twins) > maxTwins {
		w.twins = map[findingKey]doctor.Anomaly{}
	}
	current := slices.DeleteFunc(slices.Concat(second.Anomalies, second.Pending, second.Silenced), elsewhere)
	w.pair(byStart, slices.Concat(found.Rows, found.Pending, found.Silenced), current)
	w.pair(byMessage, report.Raised, current)
	w.pair(byMessage, slices.Concat(report.Cleared, report.Doubtful),
		slices.DeleteFunc(slices.Concat(second.Cleared, second.Doubtful), elsewhere))
}

// pair stores the twin of each finding: that with the same subject or, if the subject is hidden, the same start.
func (w *wording) pair(key func(doctor.Anomaly) findingKey, first, second []doctor.Anomaly) {
	for _, a := range first {
		i := slices.IndexFunc(second, func(b doctor.Anomaly) bool { return isSame(a, b) })
		if i < 0 {
			i = slices.IndexFunc(second, func(b doctor.Anomaly) bool {
				return a.Rule == b.Rule && a.Since.Equal(b.Since) && !has(first, b)
			})
		}
		if i >= 0 {
			w.twins[key(a)] = second[i]
			second = slices.Concat(second[:i], second[i+1:])
		}
	}
}

// namesProtected returns a test for findings that name a protected znode outside their cluster.
func (s *survey) namesProtected() func(doctor.Anomaly) bool {
	return func(a doctor.Anomaly) bool {
		return slices.ContainsFunc(a.Znodes, func(at string) bool {
			return !znodepaths.Within(at, a.Cluster) && !s.mayName(at)
		})
	}
}

// hasSecrets reports whether the first doctor's words about a cluster may name something protected.
func (l *Monitor) hasSecrets(parent string) bool {
	return l.model.Secrecy(parent).Generation > 0 || l.wordingOf(parent) != nil || l.Latest().wordingOf(parent) != nil
}

// twin returns the second doctor's words for a finding.
func (l *Monitor) twin(a doctor.Anomaly) (doctor.Anomaly, bool) {
	for _, of := range []*Monitor{l, l.Latest()} {
		if w := of.wordingOf(a.Cluster); w != nil && w.generation == of.model.Secrecy(a.Cluster).Generation {
			if twin, known := w.get(a); known {
				return twin, true
			}
		}
	}
	return doctor.Anomaly{}, false
}

func (w *wording) get(a doctor.Anomaly) (doctor.Anomaly, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	twin, known := w.twins[byStart(a)]
	if told, is := w.twins[byMessage(a)]; is {
		return told, true
	}
	return twin, known
}

func (w *wording) lastEvidence() doctor.Verdict {
	if w == nil {
		return doctor.Verdict{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.evidence
}

// hiddenSubject is the subject of a finding that has no public words.
const hiddenSubject = "(hidden)"

// publicFinding returns a finding for the reader of l. Its rule, severity and times stay as they are.
func (l *Monitor) publicFinding(s *survey, a doctor.Anomaly) doctor.Anomaly {
	if !l.visitor || !l.hasSecrets(a.Cluster) && !s.namesProtected()(a) {
		return a
	}
	twin, known := l.twin(a)
	if !known || s.namesProtected()(twin) { // a znode may have been protected since
		twin = doctor.Anomaly{}
		twin.Subject, twin.Advice = hiddenSubject, "You need the details; "+textfmt.VisitorAdvice()+"."
		twin.Summary = "The doctor has found " + strings.ReplaceAll(a.Name, "-", " ") + " (" + a.Rule + ")"
		twin.Message = twin.Summary + ". The details are " + textfmt.HiddenFromVisitors + "."
	}
	twin.Rule, twin.Name, twin.Cluster, twin.Explanation = a.Rule, a.Name, a.Cluster, a.Explanation
	twin.Severity, twin.Since, twin.Urgent, twin.Early, twin.Stale = a.Severity, a.Since, a.Urgent, a.Early, a.Stale
	if len(twin.Instances) != len(a.Instances) {
		twin.Instances = nil
		for _, i := range a.Instances {
			twin.Instances = append(twin.Instances, doctor.Instance{
				Subject: hiddenSubject, Severity: i.Severity, Message: twin.Message, Since: i.Since,
			})
		}
	}
	return twin
}

// publicNote implements hbasemodel.Visitor.Note.
func (l *Monitor) publicNote(e hbasemodel.Event) string {
	a := doctor.Anomaly{Cluster: e.Cluster, Rule: e.Name, Message: e.Note}
	var forgotten bool
	a.Znodes, forgotten = l.quoted.get(a)
	elsewhere := l.survey(context.Background()).namesProtected()
	if !forgotten && !l.hasSecrets(e.Cluster) && !elsewhere(a) {
		return e.Note
	}
	if twin, known := l.twin(a); known && !elsewhere(twin) {
		return twin.Message
	}
	return "The details are " + textfmt.HiddenFromVisitors + "."
}

// publicAssessment replaces what a visitor may not see of an assessment, whose slices it does not change.
func (l *Monitor) publicAssessment(a *assessment) {
	s := l.survey(context.Background())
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
	v, second := &a.Verdict, l.wordingOf(a.Cluster).lastEvidence()
	if v.Omitted != second.Omitted {
		v.Omitted = textfmt.Withhold(v.Omitted)
	}
	if v.Regions != nil && v.Unchecked != second.Unchecked {
		v.Unchecked = textfmt.Withhold(v.Unchecked)
	}
	all := len(v.Absent)
	v.Missing, v.Absent, v.LeftAlone = nil, nil, nil
	public, err := l.model.Snapshot(a.Cluster)
	whole, gone := l.whole.model.Cluster(a.Cluster)
	if err != nil || gone != nil {
		return
	}
	if v.Absent = absentNames(public); len(v.Absent) < all {
		v.Absent = append(v.Absent, "a server that is "+textfmt.HiddenFromVisitors)
	}
	v.Missing, a.NotExamined = serverstate.Missing(public, l.Now()), slices.Clone(a.NotExamined)
	for i, n := range a.NotExamined {
		if n.Reason == serverstate.Unread(whole) { // what even hquorum's own login may not read
			a.NotExamined[i].Reason = serverstate.Unread(public.Cluster)
		}
	}
}

// maxQuoted bounds quoted.
const maxQuoted = 8192

// quoted remembers the znodes outside their cluster that findings name. An event has only a finding's message, and
// visitors must not see that once such a znode is protected.
type quoted struct {
	mu     sync.Mutex
	znodes map[findingKey][]string // a key with only a rule means that some of its findings were forgotten
}

func (q *quoted) add(a doctor.Anomaly) {
	if slices.ContainsFunc(a.Znodes, func(at string) bool { return !znodepaths.Within(at, a.Cluster) }) {
		q.addAll(map[findingKey][]string{byMessage(a): a.Znodes})
	}
}

func (q *quoted) recall(earlier *quoted) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	q.addAll(earlier.znodes)
}

func (q *quoted) addAll(more map[findingKey][]string) {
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

func (q *quoted) get(a doctor.Anomaly) (znodes []string, forgotten bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	znodes, known := q.znodes[byMessage(a)]
	_, lossy := q.znodes[findingKey{rule: a.Rule}]
	return znodes, !known && lossy
}
