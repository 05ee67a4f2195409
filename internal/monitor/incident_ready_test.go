package monitor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// An incident is read from the history, which has no answers of masters, so it takes them from the present.
func TestIncidentSaysWhenANewMasterWasReady(t *testing.T) {
	type readiness = hbasemodel.Readiness
	const ready = hbasemodel.MasterReady
	for _, c := range []struct {
		known *readiness
		want  string
	}{
		{&readiness{State: ready, AfterMs: 24_000}, "ready after 24 s"},
		{&readiness{State: ready, AfterMs: 46_000, AtMost: true}, "ready within 46 s"},
		{&readiness{State: hbasemodel.MasterInitializing}, "not ready when it last answered"},
		{&readiness{State: ready}, ""},
		{nil, ""},
	} {
		prepare := func(q *sourcetest.Quorum) { q.Cluster(1, 0) }
		watched(t, prepare, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
			pass(time.Until(time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)))
			from := time.Now()
			q.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
			pass(2 * time.Second)
			q.Join("master", sourcetest.Master(2), sourcetest.MasterSession+1)
			pass(time.Minute)

			present := New(Options{Quorum: q})
			q.Tell(present.model)
			if masters, _ := present.model.Masters("/hbase"); c.known != nil {
				probe := &hbasemodel.MasterProbe{Epoch: masters.Active.Epoch, Readiness: *c.known}
				present.model.SetProbes("/hbase", &hbasemodel.Probes{Master: probe})
			}
			history := new(*l)
			history.o.Present = present
			i, _ := incidentSince(t, history, from)

			got := "no entry"
			for _, e := range entries(i) {
				if strings.HasPrefix(e.Text, "Master became active") {
					got = strings.Join(e.Details, "; ")
				}
			}
			if got != c.want {
				t.Errorf("got %q below the election, want %q", got, c.want)
			}
		})
	}
}
