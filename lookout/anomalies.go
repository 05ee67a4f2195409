package lookout

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Anomalies is what is wrong with a cluster.
type Anomalies struct {
	// Cluster is its parent.
	Cluster string `json:"cluster"`
	// Rows are sorted, the worst first.
	Rows []doctor.Anomaly `json:"rows"`
	// Pending was seen too, but not for long enough to count.
	Pending []doctor.Anomaly `json:"pending"`
	// NotExamined are the rules, or parts of them, whose facts the quorum does not
	// tell.
	NotExamined []doctor.NotExamined `json:"notExamined"`
	// Ended are those of the last day that are over, the latest first.
	Ended []Ended `json:"ended"`
	// EndedCut is set if Ended was cut to MaxEnded. Anomalies that were resolved at or before that time may be missing.
	EndedCut time.Time `json:"endedCut,omitzero" doc:"set if ended is cut: problems resolved by then may be missing"`
	// Examined is when, the zero time where it was not yet.
	Examined time.Time `json:"examined,omitzero"`
}

// Ended is an anomaly that is over.
type Ended struct {
	doctor.Anomaly
	// Over is since when: the doctor did not find it any more.
	Over time.Time `json:"over"`
}

// Anomalies gives what is wrong with the cluster under parent, as it was examined
// last; while the quorum is away that is not done. Of a cluster that was found
// just now it is done at once, which takes a second at most. What is handed out is
// shared by all readers. The error is hbasemodel.ErrNoCluster.
func (l *Lookout) Anomalies(parent string) (*Anomalies, error) {
	if _, err := l.model.Cluster(parent); err != nil {
		return nil, err
	}
	if a := l.checkup.latest(parent); a != nil {
		return l.withProbed(a), nil
	}
	l.examineNow()
	if a := l.checkup.latest(parent); a != nil {
		return l.withProbed(a), nil
	}
	return &Anomalies{Cluster: parent, Rows: []doctor.Anomaly{}, Pending: []doctor.Anomaly{}, NotExamined: []doctor.NotExamined{}, Ended: []Ended{}}, nil
}

// same says that a reader sees no difference but the time.
func (a *Anomalies) same(b *Anomalies) bool {
	alike := func(a, b doctor.Anomaly) bool {
		return a.Rule == b.Rule && a.Subject == b.Subject && a.Severity == b.Severity && a.Message == b.Message
	}
	return b != nil && a.EndedCut.Equal(b.EndedCut) &&
		slices.EqualFunc(a.Rows, b.Rows, alike) && slices.EqualFunc(a.Pending, b.Pending, alike) &&
		slices.Equal(a.NotExamined, b.NotExamined) && slices.EqualFunc(a.Ended, b.Ended, func(a, b Ended) bool { return alike(a.Anomaly, b.Anomaly) && a.Over.Equal(b.Over) })
}

// report adds events of anomalies to those of the cluster.
func (l *Lookout) report(kind hbasemodel.EventKind, anomalies []doctor.Anomaly, at time.Time) {
	for _, a := range anomalies {
		l.model.Report(hbasemodel.Event{
			Kind: kind, Cluster: a.Cluster, Time: at, Name: a.Rule, New: string(a.Severity), Note: a.Message,
		})
	}
}
