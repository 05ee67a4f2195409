package monitor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// An incident lists departures with their last heartbeats, the final states of tables, the doctor's findings and when
// they were resolved, and what the quorum does not know.
func TestIncident(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(2 * time.Hour)
		from := time.Now()
		for _, state := range []payload.TableState{payload.TableEnabling, payload.TableEnabled} {
			f.Write("/hbase/table/orders", payload.Table{State: state}, 0)
		}
		pass(time.Minute)
		heard := time.Now().Add(-10 * time.Second)
		f.Leave("/hbase/rs/"+server.String(),
			hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Heard: heard, TimeoutMs: 10_000})
		pass(time.Minute)
		f.Delete("/hbase/master")
		pass(20 * time.Second)
		f.Write("/hbase/master", payload.Master{Server: master}, 101)
		pass(time.Minute)

		i, err := l.Incident(t.Context(), "/hbase", from)
		if err != nil {
			t.Fatal(err)
		}
		var told []string
		for _, h := range i.Rows {
			if told = append(told, h.String()); h.Kind == hbasemodel.RegionServerOffline && !h.Heard.Equal(heard) {
				t.Errorf("heard last at %v, not %v", h.Heard, heard)
			}
			if strings.Contains(h.Subject, "M2") && !h.Over.After(h.Time) {
				t.Errorf("%s at %v is over since %v", h.Subject, h.Time, h.Over)
			}
		}
		text := strings.Join(told, "\n")
		for _, want := range []string{"Table created: orders", "Region server left: 10.0.0.1:16020, session expired",
			"Doctor: critical: M2 no-master", "Master became active"} {
			if strings.Count(text, want) != 1 {
				t.Errorf("%q is not told once:\n%s", want, text)
			}
		}
		if normal := strings.Join(i.Normal, "\n"); strings.Contains(normal, "server") ||
			strings.Contains(normal, "master") {
			t.Errorf("got %q under Normal, want neither the region servers nor the master", normal)
		}
		if got, want := i.Verdict.Headline, "Region server 10.0"; !strings.Contains(got, want) {
			t.Errorf("got the headline\n%s\nwant %q in it", got, want)
		}
		if untold := strings.Join(i.Untold, "\n"); !strings.Contains(untold, "does not show the past") ||
			!strings.Contains(untold, "Load, slow disks") {
			t.Errorf("untold: %s", untold)
		}
		if later, err := l.Incident(t.Context(), "/hbase", time.Now()); err != nil ||
			!strings.Contains(strings.Join(later.Normal, "\n"), "master did not change") {
			t.Errorf("got %+v, %v; want that the master did not change", later, err)
		}
	})
}

func TestIncidentBeforeTheLookoutStarted(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Monitor, _ *sourcetest.Quorum) {
		pass(time.Minute)
		i, err := l.Incident(t.Context(), "/hbase", time.Now().Add(-time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		if len(i.Normal) > 0 {
			t.Errorf("got %q as normal; want nothing", i.Normal)
		}
		if want := "this process started later"; !strings.Contains(i.Untold[0], want) {
			t.Errorf("got %q as not known; want %q", i.Untold, want)
		}
	})
}
