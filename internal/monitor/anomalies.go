package monitor

import (
	"cmp"
	"maps"
	"slices"
	"time"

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
