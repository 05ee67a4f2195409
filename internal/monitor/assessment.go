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

// assessment is the Anomalies of a cluster, with what the next examination needs.
type assessment struct {
	doctor.Anomalies
	evidence  doctor.Verdict // the result of gather
	course    course
	announced []doctor.Anomaly // see Monitor.announce

	// Only a view of the past has these.
	outline   outline
	replayed  []incident.Problem // all that the replay has seen end
	undecided []doctor.Anomaly   // they have just gone out of sight
}

// unexamined returns the assessment of a cluster that the doctor has not seen yet.
func unexamined(parent string) *assessment {
	const why = "not examined yet"
	return &assessment{evidence: doctor.Verdict{Text: why, Headline: why, Unchecked: why}, Anomalies: doctor.Anomalies{
		Cluster: parent, Rows: []doctor.Anomaly{}, Pending: []doctor.Anomaly{}, NotExamined: []doctor.NotExamined{},
		Ended: []doctor.Ended{},
	}}
}

// Anomalies gives what is wrong with the cluster under parent, as it was examined
// last; while the quorum is away that is not done. Of a cluster that was found
// just now it is done at once, which takes a second at most. What is handed out is
// shared by all readers. Ended includes the problems of the quorum itself.
// The error is hbasemodel.ErrNoCluster.
func (l *Monitor) Anomalies(parent string) (*doctor.Anomalies, error) {
	a, err := l.assess(parent)
	if err != nil {
		return nil, err
	}
	if l.visitor {
		l.publicAssessment(a)
	}
	a.Ended = latestFirst(a.Ended, l.ownEnded())
	return &a.Anomalies, nil
}

// assess is Anomalies, but hides nothing of a cluster that the reader of l can see.
func (l *Monitor) assess(parent string) (*assessment, error) {
	if _, err := l.model.Cluster(parent); err != nil {
		return nil, err
	}
	if l.checkup.latest(parent) == nil {
		l.examineNow()
	}
	a := *cmp.Or(l.checkup.latest(parent), unexamined(parent))
	a.Verdict = decide(l.aged(a.evidence), a.Rows)
	if r, recorded := l.records(l.Now())[parent]; recorded {
		a.addRecord(r)
	}
	return &a, nil
}

// aged withdraws stored evidence while the quorum is away, or a part of hquorum that renews it has failed.
func (l *Monitor) aged(v doctor.Verdict) doctor.Verdict {
	if state := l.State(); state.Phase == Gone || state.Stale {
		v.Stale, v.Unchecked, v.Headline, v.Regions = state.Phase == Gone, state.Problem, v.Text, nil
	}
	return v
}

// agrees reports whether b, which may be nil, has the same evidence and lists the same problems.
func (a *assessment) agrees(b *assessment) bool {
	return b != nil && a.evidence.Headline == b.evidence.Headline && a.evidence.Unchecked == b.evidence.Unchecked &&
		a.evidence.Omitted == b.evidence.Omitted && slices.EqualFunc(a.Rows, b.Rows, isSame)
}

// same says that a reader sees no difference but the time.
func (a *assessment) same(b *assessment) bool {
	alike := func(a, b doctor.Anomaly) bool {
		return isSame(a, b) && a.Severity == b.Severity && a.Message == b.Message && a.Stale == b.Stale
	}
	return a.agrees(b) && a.EndedCut.Equal(b.EndedCut) && slices.EqualFunc(a.Silenced, b.Silenced, alike) &&
		slices.EqualFunc(a.Rows, b.Rows, alike) && slices.EqualFunc(a.Pending, b.Pending, alike) &&
		maps.Equal(a.Verdict.LeftAlone, b.Verdict.LeftAlone) &&
		slices.Equal(a.NotExamined, b.NotExamined) && slices.EqualFunc(a.Ended, b.Ended,
		func(a, b doctor.Ended) bool { return alike(a.Anomaly, b.Anomaly) && a.Over.Equal(b.Over) })
}

// report adds events of anomalies to those of the cluster.
func (l *Monitor) report(kind hbasemodel.EventKind, anomalies []doctor.Anomaly, at time.Time) {
	for _, a := range anomalies {
		l.quoted.add(a)
		l.model.Report(hbasemodel.Event{
			Kind: kind, Cluster: a.Cluster, Time: at, Name: a.Rule, New: string(a.Severity), Note: a.Message,
		})
	}
}

const (
	// MaxEnded is how many resolved anomalies are kept for a cluster.
	MaxEnded = 200
	// maxEndedAge is how long a resolved anomaly is kept.
	maxEndedAge = 24 * time.Hour
)

// remember fills in found.Ended with the anomalies that were just cleared and those of before, which may be nil. The
// caller holds c.mu.
func (c *checkup) remember(found, before *assessment, cleared []doctor.Anomaly) {
	found.Ended = []doctor.Ended{}
	over := c.settle(found)
	for _, a := range cleared {
		i := slices.IndexFunc(over, func(b doctor.Anomaly) bool { return isSame(a, b) })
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

// rememberOwn adds resolved problems of the quorum itself.
func (c *checkup) rememberOwn(ended ...doctor.Ended) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := latestFirst(ended, c.ownEnded)
	c.ownEnded = all[:min(len(all), MaxEnded)]
}

// ownEnded returns the resolved problems of the quorum itself.
func (l *Monitor) ownEnded() (all []doctor.Ended) {
	for _, p := range l.records(l.Now())[""].Ended {
		if !p.Unseen {
			all = append(all, doctor.Ended{Anomaly: p.Anomaly, Over: p.Over})
		}
	}
	l.checkup.mu.Lock()
	defer l.checkup.mu.Unlock()
	return slices.DeleteFunc(append(all, l.checkup.ownEnded...), func(e doctor.Ended) bool {
		return l.Now().Sub(e.Over) > maxEndedAge
	})
}

// latestFirst returns a new slice with the problems of both.
func latestFirst(some, others []doctor.Ended) []doctor.Ended {
	all := append(append([]doctor.Ended{}, some...), others...)
	slices.SortStableFunc(all, func(a, b doctor.Ended) int { return b.Over.Compare(a.Over) })
	return all
}

// trimEnded drops the resolved anomalies that are too old or too many.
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

// settle compares the recalled anomalies with found, and returns those that are resolved. One that is still there keeps
// its earlier Since.
func (c *checkup) settle(found *assessment) (over []doctor.Anomaly) {
	c.recalled[found.Cluster] = slices.DeleteFunc(c.recalled[found.Cluster], func(a doctor.Anomaly) bool {
		same := func(b doctor.Anomaly) bool { return isSame(a, b) }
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

// isSame reports whether two findings in a cluster are the same anomaly.
func isSame(a, b doctor.Anomaly) bool { return a.Rule == b.Rule && a.Subject == b.Subject }

// Recall imports the events and anomalies of a Monitor that watched the same quorum at an earlier time.
func (l *Monitor) Recall(earlier *Monitor) {
	l.quoted.recall(&earlier.quoted)
	l.model.Recall(earlier.model)
	c := l.checkup
	c.rememberOwn(earlier.ownEnded()...)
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
		next := *cmp.Or(c.anomalies[cluster.Parent], unexamined(cluster.Parent))
		next.Ended = append(slices.Clip(next.Ended), known.Ended...)
		next.EndedCut = later(next.EndedCut, known.EndedCut)
		c.anomalies[cluster.Parent] = &next
		c.mu.Unlock()
	}
}

const (
	// maxPeriods bounds the changes of a cluster's verdict that are kept.
	maxPeriods = 1000
	// verdictLife is how long a verdict counts without another examination.
	verdictLife = 2 * maxEffort * pace
)

// course is the verdict over time. It is immutable.
type course struct {
	over    []apitypes.Period
	current apitypes.Period
	// noted is the last examination by this process's own clock, which shows whether the doctor has stood still.
	noted time.Time
}

// extended returns the course after another examination. watched is since when the quorum has been in sight.
func (c course) extended(verdict doctor.Health, now, watched time.Time) course {
	unbroken := time.Since(c.noted) <= verdictLife && !watched.After(c.current.Until)
	if unbroken {
		c.current.Until = now
	}
	if !unbroken || c.current.State != string(verdict) {
		c.over = slices.Concat(c.over[max(len(c.over)-maxPeriods, 0):], []apitypes.Period{c.current})
		c.current = apitypes.Period{From: now, Until: now, State: string(verdict)}
	}
	c.noted = time.Now()
	return c
}

// periods returns all periods. The last one lasts until the next examination is overdue.
func (c course) periods() []apitypes.Period {
	c.current.Until = c.current.Until.Add(examineTimeout)
	return slices.Concat(c.over, []apitypes.Period{c.current})
}
