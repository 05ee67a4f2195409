package lookout

import (
	"slices"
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
	watched(t, cluster, func(t *testing.T, l *Lookout, f *sourcetest.Quorum) {
		pass(2 * time.Hour)
		from := time.Now()
		for _, state := range []payload.TableState{payload.TableEnabling, payload.TableEnabled} {
			f.Write("/hbase/table/orders", payload.Table{State: state}, 0)
		}
		pass(time.Minute)
		heard := time.Now().Add(-10 * time.Second)
		f.Leave("/hbase/rs/"+server.String(), hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Heard: heard, TimeoutMs: 10_000})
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
		for _, want := range []string{"Table created: orders", "Region server left: 10.0.0.1:16020, session expired", "Doctor: critical: M2 no-master", "Master became active"} {
			if strings.Count(text, want) != 1 {
				t.Errorf("%q is not told once:\n%s", want, text)
			}
		}
		if normal := strings.Join(i.Normal, "\n"); strings.Contains(normal, "server") || strings.Contains(normal, "master") {
			t.Errorf("got %q under Normal, want neither the region servers nor the master", normal)
		}
		if got, want := strings.Join(i.Summary, "\n"), "At the end: 0 of 1 region server up"; !strings.Contains(got, want) {
			t.Errorf("got the summary\n%s\nwant %q in it", got, want)
		}
		if untold := strings.Join(i.Untold, "\n"); !strings.Contains(untold, "does not show the past") || !strings.Contains(untold, "Load, slow disks") {
			t.Errorf("untold: %s", untold)
		}
		if later, err := l.Incident(t.Context(), "/hbase", time.Now()); err != nil || later.Summary[0] != "No server was lost." {
			t.Errorf("%+v, %v", later, err)
		}
	})
}

func TestIncidentBeforeTheLookoutStarted(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Lookout, _ *sourcetest.Quorum) {
		pass(time.Minute)
		i, err := l.Incident(t.Context(), "/hbase", time.Now().Add(-time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		if want := "It is not known whether"; !strings.HasPrefix(i.Summary[0], want) || len(i.Normal) > 0 {
			t.Errorf("got %q, and as normal %q; want %q, and nothing as normal", i.Summary, i.Normal, want)
		}
	})
}

// A trouble of the quorum is one row, from its first minute until the first minute without it.
func TestTroubles(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 3, 1, 3, minute, 0, 0, time.UTC) }
	i := &Incident{From: at(0)}
	loads := []hbasemodel.Load{
		{At: at(0), Requests: 10}, {At: at(1), Requests: 20, Leaders: 1, Away: 1500 * time.Millisecond},
		{At: at(2), SlowWrites: 2}, {At: at(3), SlowWrites: 2}, {At: at(4), Requests: 10, Slow: 1},
	}
	i.addLoads(loaded{"": loads})
	want := []struct {
		from, until time.Time
		note        string
	}{
		{at(1), at(2), "no client was served for 1.5 s; etcd changed its leader once"},
		{at(2), at(4), "2 writes took etcd half a second or longer"},
	}
	for n, w := range want {
		if len(i.Rows) != len(want) || !i.Rows[n].Time.Equal(w.from) || !i.Rows[n].Over.Equal(w.until) || i.Rows[n].Note != w.note {
			t.Errorf("%+v, want %+v", i.Rows, want)
		}
	}
	if len(i.Normal) != 0 {
		t.Errorf("got %q, want a quorum with trouble not to be called normal", i.Normal)
	}
	calm := &Incident{From: at(0)}
	calm.addLoads(loaded{"": {{At: at(0), Requests: 10}, {At: at(1), Requests: 20}}})
	if want := []string{"The quorum served 15 requests/s (peak 20), and none was slow."}; !slices.Equal(calm.Normal, want) {
		t.Errorf("got %q, want %q", calm.Normal, want)
	}
}

func TestLoadsOfMembers(t *testing.T) {
	start := time.Unix(6000, 0)
	later := start.Add(time.Minute)
	calm := &Incident{From: start}
	calm.addLoads(loaded{"a": {{At: start, Requests: 10}, {At: later, Requests: 20}}, "b": {{At: start, Requests: 30}}})
	if want := []string{"The quorum served 45 requests/s (peak 45), and none was slow."}; !slices.Equal(calm.Normal, want) {
		t.Errorf("got %q, want %q", calm.Normal, want)
	}
	slow := &Incident{From: start}
	slow.addLoads(loaded{"a": {{At: start}}, "b": {{At: start, SlowWrites: 1}}})
	if want := "at b, 1 write took etcd half a second or longer"; len(slow.Rows) != 1 || slow.Rows[0].Note != want {
		t.Errorf("got %+v, want one row with %q", slow.Rows, want)
	}
}

// loaded has the loads of members by their names.
type loaded = map[string][]hbasemodel.Load
