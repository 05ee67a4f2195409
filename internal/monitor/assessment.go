package monitor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file holds the result of a cluster's latest evaluation, and what is carried from one evaluation to the next: the
// resolved findings, and the timeline of the verdict.

// assessment is the Anomalies of a cluster, plus the state that the next evaluation needs.
type assessment struct {
	doctor.Anomalies
	evidence doctor.Verdict // the result of gather
	timeline verdictTimeline
	logged   []doctor.Anomaly // see Monitor.logChanges

	// Only a view of the past has these.
	outline   outline
	replayed  []incident.Problem // all findings that have ended during the replay
	undecided []doctor.Anomaly   // open when the record broke off, a short while ago
}

const notEvaluatedText = "not examined yet"

// notEvaluated is the evidence about a cluster before any has been gathered.
var notEvaluated = doctor.Verdict{Text: notEvaluatedText, Headline: notEvaluatedText, Unchecked: notEvaluatedText}

// unevaluated returns the assessment of a cluster that the doctor has not evaluated yet.
func unevaluated(parent string) *assessment {
	return &assessment{evidence: notEvaluated, Anomalies: doctor.Anomalies{
		Cluster: parent, Rows: []doctor.Anomaly{}, Pending: []doctor.Anomaly{}, NotExamined: []doctor.NotExamined{},
		Ended: []doctor.Ended{},
	}}
}

// Anomalies returns the findings from the last evaluation of the cluster under parent. Nothing is evaluated while the
// quorum is unreachable. A newly discovered cluster is evaluated immediately, which takes a second at most. All callers
// share the returned data. Ended includes the findings about the quorum itself. The only error is
// hbasemodel.ErrNoCluster.
func (l *Monitor) Anomalies(parent string) (*doctor.Anomalies, error) {
	a, err := l.assess(parent)
	if err != nil {
		return nil, err
	}
	if l.visitor {
		l.publicAssessment(a)
	}
	a.Ended = latestFirst(a.Ended, l.quorumEnded())
	return &a.Anomalies, nil
}

// assess is like Anomalies, but does not redact the result for visitors. It still fails for a cluster that they cannot
// see.
func (l *Monitor) assess(parent string) (*assessment, error) {
	if _, err := l.model.Cluster(parent); err != nil {
		return nil, err
	}
	if l.evaluations.latest(parent) == nil {
		l.evaluateNow()
	}
	a := *cmp.Or(l.evaluations.latest(parent), unevaluated(parent))
	a.Verdict = decide(l.markStale(a.evidence), a.Rows)
	if r, recorded := l.records(l.Now())[parent]; recorded {
		a.addRecord(r)
	}
	return &a, nil
}

// markStale withdraws stored evidence while the quorum is unreachable, or a part of hquorum that refreshes it has
// failed.
func (l *Monitor) markStale(v doctor.Verdict) doctor.Verdict {
	if state := l.State(); state.Phase == Gone || state.Stale {
		v.Stale, v.Unchecked, v.Headline, v.Regions = state.Phase == Gone, state.Problem, v.Text, nil
	}
	return v
}

// sameFindings reports whether b, which may be nil, has the same evidence and lists the same findings.
func (a *assessment) sameFindings(b *assessment) bool {
	return b != nil && a.evidence.Headline == b.evidence.Headline && a.evidence.Unchecked == b.evidence.Unchecked &&
		a.evidence.Omitted == b.evidence.Omitted && slices.EqualFunc(a.Rows, b.Rows, sameFinding)
}

// looksSame reports whether a user would see no difference between a and b, apart from the time.
func (a *assessment) looksSame(b *assessment) bool {
	alike := func(a, b doctor.Anomaly) bool {
		return sameFinding(a, b) && a.Severity == b.Severity && a.Message == b.Message && a.Stale == b.Stale
	}
	return a.sameFindings(b) && a.EndedCut.Equal(b.EndedCut) && slices.EqualFunc(a.Silenced, b.Silenced, alike) &&
		slices.EqualFunc(a.Rows, b.Rows, alike) && slices.EqualFunc(a.Pending, b.Pending, alike) &&
		maps.Equal(a.Verdict.LeftAlone, b.Verdict.LeftAlone) &&
		slices.Equal(a.NotExamined, b.NotExamined) && slices.EqualFunc(a.Ended, b.Ended,
		func(a, b doctor.Ended) bool { return alike(a.Anomaly, b.Anomaly) && a.Over.Equal(b.Over) })
}

// addEvents adds an event for each finding to the model.
func (l *Monitor) addEvents(kind hbasemodel.EventKind, anomalies []doctor.Anomaly, at time.Time) {
	for _, a := range anomalies {
		l.quoted.add(a)
		l.model.Writer().Report(hbasemodel.Event{
			Kind: kind, Cluster: a.Cluster, Time: at, Name: a.Rule, New: string(a.Severity), Note: a.Message,
		})
	}
}

const (
	// MaxEnded is how many resolved findings are kept for a cluster.
	MaxEnded = 200
	// maxEndedAge is how long a resolved finding is kept.
	maxEndedAge = 24 * time.Hour
)

// addEnded fills in found.Ended from the findings that were just cleared, and from before.Ended. before may be nil. The
// caller holds c.mu.
func (c *evaluations) addEnded(found, before *assessment, cleared []doctor.Anomaly) {
	found.Ended = []doctor.Ended{}
	over := c.resolveRecalled(found)
	for _, a := range cleared {
		i := slices.IndexFunc(over, func(b doctor.Anomaly) bool { return sameFinding(a, b) })
		if i < 0 {
			over = append(over, a)
		} else if cmp.Or(a.Severity.Rank()-over[i].Severity.Rank(), len(over[i].Instances)-len(a.Instances)) < 0 {
			a.Since = over[i].Since // it began before a restart, and grew worse afterwards
			over[i] = a
		}
	}
	for _, a := range over {
		found.Ended = append(found.Ended, doctor.Ended{Anomaly: a, Over: found.Examined})
	}
	if before != nil {
		found.Ended, found.EndedCut = append(found.Ended, before.Ended...), before.EndedCut
	}
	found.trimEnded()
}

// addQuorumEnded adds resolved findings about the quorum itself.
func (c *evaluations) addQuorumEnded(ended ...doctor.Ended) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := latestFirst(ended, c.quorumEnded)
	c.quorumEnded = all[:min(len(all), MaxEnded)]
}

// quorumEnded returns the resolved findings about the quorum itself.
func (l *Monitor) quorumEnded() (all []doctor.Ended) {
	for _, p := range l.records(l.Now())[""].Ended {
		if !p.Unseen {
			all = append(all, doctor.Ended{Anomaly: p.Anomaly, Over: p.Over})
		}
	}
	l.evaluations.mu.Lock()
	defer l.evaluations.mu.Unlock()
	return slices.DeleteFunc(append(all, l.evaluations.quorumEnded...), func(e doctor.Ended) bool {
		return l.Now().Sub(e.Over) > maxEndedAge
	})
}

// latestFirst merges two lists into a new slice, with the most recently resolved finding first.
func latestFirst(some, others []doctor.Ended) []doctor.Ended {
	all := append(append([]doctor.Ended{}, some...), others...)
	slices.SortStableFunc(all, func(a, b doctor.Ended) int { return b.Over.Compare(a.Over) })
	return all
}

// trimEnded drops the resolved findings that are older than maxEndedAge, or exceed MaxEnded.
func (a *assessment) trimEnded() {
	tooOld := func(resolved time.Time) bool { return a.Examined.Sub(resolved) > maxEndedAge }
	a.Ended = slices.DeleteFunc(a.Ended, func(e doctor.Ended) bool { return tooOld(e.Over) })
	if len(a.Ended) > MaxEnded {
		a.Ended, a.EndedCut = a.Ended[:MaxEnded], later(a.EndedCut, a.Ended[MaxEnded].Over)
	}
	if tooOld(a.EndedCut) {
		a.EndedCut = time.Time{}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// resolveRecalled compares the recalled findings with found, and returns those that are resolved. A finding that is
// still open keeps its earlier Since. The caller holds c.mu.
func (c *evaluations) resolveRecalled(found *assessment) (over []doctor.Anomaly) {
	c.recalled[found.Cluster] = slices.DeleteFunc(c.recalled[found.Cluster], func(a doctor.Anomaly) bool {
		same := func(b doctor.Anomaly) bool { return sameFinding(a, b) }
		if i := slices.IndexFunc(found.Rows, same); i >= 0 {
			if a.Since.Before(found.Rows[i].Since) {
				found.Rows[i].Since = a.Since
			}
			return false
		}
		if !found.refutes(a) {
			return false
		}
		over = append(over, a)
		return true
	})
	return over
}

// sameFinding reports whether two findings in a cluster have the same rule and subject.
func sameFinding(a, b doctor.Anomaly) bool { return a.Rule == b.Rule && a.Subject == b.Subject }

// Recall imports the events and findings of a Monitor that followed the same quorum at an earlier time.
func (l *Monitor) Recall(earlier *Monitor) {
	l.quoted.recall(&earlier.quoted)
	l.model.Writer().Recall(earlier.model)
	c := l.evaluations
	c.addQuorumEnded(earlier.quorumEnded()...)
	c.running.Lock()
	defer c.running.Unlock()
	for _, cluster := range earlier.model.Clusters() {
		known, err := earlier.assess(cluster.Parent)
		if err != nil {
			continue
		}
		open := append(without(known.undecided, known.Rows), known.Rows...)
		c.mu.Lock()
		c.recalled[cluster.Parent] = slices.DeleteFunc(open, func(a doctor.Anomaly) bool {
			return a.Early
		})
		next := *cmp.Or(c.assessments[cluster.Parent], unevaluated(cluster.Parent))
		next.Ended = append(slices.Clip(next.Ended), known.Ended...)
		next.EndedCut = later(next.EndedCut, known.EndedCut)
		c.assessments[cluster.Parent] = &next
		c.mu.Unlock()
	}
}

const (
	// maxPeriods bounds the changes of a cluster's verdict that are kept.
	maxPeriods = 1000
	// maxVerdictAge is how long a verdict stays valid without another evaluation.
	maxVerdictAge = 2 * maxSlowdown * minInterval
)

// verdictTimeline is a cluster's verdict over time. It is immutable.
type verdictTimeline struct {
	finished []apitypes.Period
	current  apitypes.Period
	// lastEvaluatedAt comes from this process's own clock, and so reveals whether the doctor has stalled.
	lastEvaluatedAt time.Time
}

// extended returns the timeline after another evaluation. watched is when the quorum last became reachable.
func (c verdictTimeline) extended(verdict doctor.Health, now, watched time.Time) verdictTimeline {
	unbroken := time.Since(c.lastEvaluatedAt) <= maxVerdictAge && !watched.After(c.current.Until)
	if unbroken {
		c.current.Until = now
	}
	if !unbroken || c.current.State != string(verdict) {
		c.finished = slices.Concat(c.finished[max(len(c.finished)-maxPeriods, 0):], []apitypes.Period{c.current})
		c.current = apitypes.Period{From: now, Until: now, State: string(verdict)}
	}
	c.lastEvaluatedAt = time.Now()
	return c
}

// periods returns all periods. The last one lasts until the next evaluation is overdue.
func (c verdictTimeline) periods() []apitypes.Period {
	c.current.Until = c.current.Until.Add(evaluateTimeout)
	return slices.Concat(c.finished, []apitypes.Period{c.current})
}

// Verdicts returns the verdicts of the cluster under parent over time. They cover the time that was watched, up to a
// day of it in a view of the past.
func (l *Monitor) Verdicts(parent string) []apitypes.Period {
	if l.IsPast() {
		return l.records(l.Now())[parent].Verdicts
	}
	return cmp.Or(l.evaluations.latest(parent), unevaluated(parent)).timeline.periods()
}
