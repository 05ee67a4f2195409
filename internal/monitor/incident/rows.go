package incident

import (
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// maxChangeInterval is the longest pause between two changes that share a row.
const maxChangeInterval = time.Second

// rows returns all that happened to the cluster, in chronological order.
func (f *Facts) rows() []apitypes.DescribedEvent {
	rows := append(f.eventRows(), slices.Concat(strangerRows(f.Strangers), f.problemRows(), f.troubleRows())...)
	for n := range rows {
		rows[n].Cluster = f.Snapshot.Cluster.Parent
	}
	slices.SortStableFunc(rows, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) })
	return rows
}

func (f *Facts) eventRows() []apitypes.DescribedEvent {
	rows, tables := []apitypes.DescribedEvent{}, map[string]int{}
	for _, e := range f.Events {
		switch e.Kind {
		case hbasemodel.AnomalyRaised, hbasemodel.AnomalyCleared, hbasemodel.AnomalyDoubtful,
			hbasemodel.DepartureExplained: // the problems and the departures have more detail
		case hbasemodel.TableState:
			rows = appendTableEvent(rows, e, tables)
		default:
			if !serverstate.Elected(e) { // the election is an event too
				rows = append(rows, Describe(e))
			}
		}
	}
	for n := range rows {
		h := &rows[n]
		if h.Cause != "" {
			explainDeparture(h, f.Snapshot.Departures.Rows)
		} else if by := f.Authors[h.Zxid]; by != h.Subject {
			h.By = by
		}
		if h.Kind == hbasemodel.MasterElected {
			h.Readiness = f.Readiness[h.Origin.Czxid]
		}
	}
	return rows
}

// problemRows returns the doctor's findings, except notices and early ones.
func (f *Facts) problemRows() []apitypes.DescribedEvent {
	rows := make([]apitypes.DescribedEvent, 0, len(f.Problems))
	for _, p := range f.Problems {
		if p.Severity != doctor.Info && !p.Early && !p.Since.After(f.To) {
			rows = append(rows, *p.row())
		}
	}
	return rows
}

func (p Problem) row() *apitypes.DescribedEvent {
	h := Describe(hbasemodel.Event{
		Kind: hbasemodel.AnomalyRaised, Time: p.Since, Name: p.Rule, New: string(p.Severity), Note: p.Message,
	})
	h.Words, h.Over, h.Finding = "Doctor: "+string(p.Severity), p.Over, &p.Anomaly
	h.EndUnseen = p.Unseen
	return &h
}

// strangerRows returns a row for each run of changes of the same kind that one client made in quick succession.
func strangerRows(changes []Change) (rows []apitypes.DescribedEvent) {
	for len(changes) > 0 {
		first, n := changes[0], 1
		for n < len(changes) && changes[n].By == first.By && changes[n].Kind == first.Kind &&
			changes[n].Time.Sub(changes[n-1].Time) <= maxChangeInterval {
			n++
		}
		top := slices.MinFunc(changes[:n], func(a, b Change) int { return len(a.Path) - len(b.Path) })
		h := Describe(hbasemodel.Event{
			Kind: hbasemodel.ZnodeChanged, Time: first.Time, Zxid: top.Zxid, Name: top.Path, Note: top.Meaning,
			Origin: hbasemodel.Origin{Path: top.Path},
		})
		h.Words, h.By = "Znode "+changeWords[top.Kind], top.By
		if top.Kind == hbasemodel.ZnodeCreated { // such as the parents, by a server that has not registered yet
			h.Tone = apitypes.Plain
		}
		if n > 1 {
			h.Change = fmt.Sprintf("and %d more below %s", n-1, path.Dir(top.Path))
		}
		rows, changes = append(rows, h), changes[n:]
	}
	return rows
}

var changeWords = map[hbasemodel.ChangeKind]string{
	hbasemodel.ZnodeCreated: "created", hbasemodel.ZnodeDeleted: "deleted", hbasemodel.DataSet: "written",
	hbasemodel.ACLSet: "ACL changed",
}

// explainDeparture updates a departure's row with what is known by now.
func explainDeparture(h *apitypes.DescribedEvent, left []*hbasemodel.Leaver) {
	at := slices.IndexFunc(left, func(d *hbasemodel.Leaver) bool {
		return d.Path == h.Origin.Path && d.Czxid == h.Origin.Czxid
	})
	if at < 0 {
		return
	}
	d := left[at]
	h.Time, h.Cause, h.Crashed, h.Exit, h.Note = d.Left, d.Cause, d.Crashed, d.Exit, d.Explanation
	h.Tone = toneOf(d)
	if sign := lastSign(d); sign.Before(d.Left) || sign.Equal(d.Heard) {
		h.Heard = sign
	}
}
