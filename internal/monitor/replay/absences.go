package replay

import (
	"time"

	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

// Absences returns when the server that wrote the files served no client, from since on.
func (q *Quorum) Absences(since time.Time) []incident.Absence {
	return Absences(q.o.historyDir(), since)
}

// Absences is Quorum.Absences for the history in dir. It leaves out what cannot be read.
func Absences(dir string, since time.Time) (all []incident.Absence) {
	all = Downtimes(dir, since)
	loads, _ := history.Loads(dir, since, time.Time{})
	for _, l := range loads {
		if l.Away > 0 {
			all = append(all, incident.Absence{From: l.At, Until: l.At.Add(l.Away)})
		}
	}
	return all
}

// Downtimes returns those of the Absences in which the server did not run.
func Downtimes(dir string, since time.Time) (all []incident.Absence) {
	runs, _ := history.Runs(dir, time.Time{})
	for _, o := range outagesOf(runs) {
		if !o.Unwritten && o.Until.After(since) {
			all = append(all, incident.Absence{From: o.From, Until: o.Until, Down: true})
		}
	}
	return all
}
