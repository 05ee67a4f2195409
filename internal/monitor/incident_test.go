package monitor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// An incident lists departures with their last heartbeats, the final states of tables, the doctor's findings and when
// they were resolved, and what the quorum does not know.
func TestIncidentListsDeparturesTablesFindingsAndUnknowns(t *testing.T) {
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
		var rows []string
		for _, h := range i.Rows {
			if rows = append(rows, h.String()); h.Kind == hbasemodel.RegionServerOffline && !h.Heard.Equal(heard) {
				t.Errorf("heard last at %v, not %v", h.Heard, heard)
			}
			if strings.Contains(h.Subject, "M2") && !h.Over.After(h.Time) {
				t.Errorf("%s at %v is over since %v", h.Subject, h.Time, h.Over)
			}
		}
		text := strings.Join(rows, "\n")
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

func TestIncidentBeforeTheMonitorStarted(t *testing.T) {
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

func empty(*sourcetest.Quorum) {}

func rsPath(s payload.ServerName) string { return "/hbase/rs/" + s.String() }

// silentFor is the departure of a server whose session expires now.
func silentFor(d time.Duration) hbasemodel.Departure {
	return hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Heard: time.Now().Add(-d), TimeoutMs: d.Milliseconds()}
}

// entries returns all entries of an incident, in chronological order.
func entries(i *apitypes.Incident) []apitypes.Entry {
	all := slices.Concat(i.Open, i.Unusual, i.Routine)
	for _, o := range i.Outages {
		all = append(append(all, o.Entry), o.Entries...)
	}
	slices.SortStableFunc(all, func(a, b apitypes.Entry) int { return a.Time.Compare(b.Time) })
	return all
}

// incidentSince returns the incident, and its headline and entries with times of day.
func incidentSince(t *testing.T, l *Monitor, from time.Time) (*apitypes.Incident, string) {
	t.Helper()
	i, err := l.Incident(t.Context(), "/hbase", from)
	if err != nil {
		t.Fatal(err)
	}
	lines := []string{"At the end: " + i.Verdict.Headline}
	for _, e := range entries(i) {
		text := strings.Join(append([]string{e.Text}, e.Details...), "; ")
		lines = append(lines, e.Time.UTC().Format("15:04:05 ")+text)
	}
	return i, regexp.MustCompile(`2000-01-01T([\d:]+)Z`).ReplaceAllString(strings.Join(lines, "\n"), "$1")
}

func TestSummaryDatesACrashToTheDeath(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(3, 2) }, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		pass(time.Until(time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)))
		from, crash := time.Now().Add(-time.Minute), silentFor(4*time.Second)
		crash.Crashed = true
		q.Leave(rsPath(sourcetest.Server(2)), crash)
		pass(6 * time.Second)
		const want = "00:09:56 Region server rs0002.dc1.example:16020: crashed"
		if _, got := incidentSince(t, l, from); !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant a crash at 00:09:56, 4 s before it was noticed", got)
		}
	})
}

func TestSummaryOfABadNight(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(3, 2) }, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		pass(time.Until(time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)))
		from, rs := time.Now().Add(-time.Minute), sourcetest.Server
		q.Leave(rsPath(rs(0)), silentFor(30*time.Second))
		pass(4 * time.Second)
		q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: rs(1), State: payload.RegionOpen}, 0)
		restarted := rs(0)
		restarted.StartCode++
		q.Join("rs", restarted, 0x777)
		pass(2 * time.Minute)
		crash := silentFor(0)
		crash.Crashed = true
		q.Leave("/hbase/master", crash)
		q.Leave(rsPath(rs(1)), hbasemodel.Departure{Cause: hbasemodel.CauseDeleted, ByAddress: "10.0.0.77:5"})
		pass(2 * time.Second)
		q.Join("master", sourcetest.Master(2), sourcetest.MasterSession+1)
		q.Delete("/hbase/table/table00001")
		pass(6 * time.Second)

		_, got := incidentSince(t, l, from)
		for _, want := range []string{
			"00:09:30 Warning: Region server rs0000.dc1.example:16020 was down for 34",
			" s; cause: it fell silent (", "; cure: ", "with effects for 8 s so far",
			"00:09:30 Region server rs0000.dc1.example:16020: session expired; silent for 30 s",
			"00:12:04 Master m1.dc1.example:16000: stopped or crashed",
			"00:12:04 Region server rs0001.dc1.example:16020: znode deleted; its znode was deleted from 10.0.0.77",
			"00:12:04 No master was active for 2 s", "00:12:06 Master became active: m2.dc1.example:16000",
			"00:09:30 hbase:meta was unavailable for 34 s", "00:12:04 hbase:meta was unavailable for 8 s so far",
			"Table dropped: table00001", "At the end: The znode of rs0001.dc1.example:16020 was deleted",
			"; do: Start the region server again.",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("got\n%s\nwant %q in it", got, want)
			}
		}
	})
}

func TestStartIsOneEntryAndARackAnother(t *testing.T) {
	watched(t, empty, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		from := time.Now()
		q.Cluster(0, 500)
		rack := func(n int) payload.ServerName {
			host := fmt.Sprintf("hb-r%02d-n%02d.example", n/50, n%50)
			return payload.ServerName{Host: host, Port: 16020, StartCode: 1}
		}
		for n := range 1000 {
			q.Write(rsPath(rack(n)), payload.RegionServerInfo{}, hbasemodel.SessionID(1+n))
		}
		pass(5 * time.Second)
		for n := range 30 {
			q.Leave(rsPath(rack(350+n)), silentFor(time.Second))
		}
		pass(time.Second)
		i, summary := incidentSince(t, l, from)
		if want := "30 of the 50 region servers named hb-r07-* fell silent"; !strings.Contains(summary, want) {
			t.Errorf("got\n%s\nwant %q in it", summary, want)
		}
		const start = "Cluster started: master m1.dc1.example:16000, 1,000 region servers and 501 tables"
		if all := entries(i); len(all) > 6 || all[0].Text != start || len(i.Rows) < 1530 {
			t.Errorf("got %d rows and the entries %+v, want all rows, and few entries after %q",
				len(i.Rows), all, start)
		}
	})
}

func TestVerdictMissesServersUntilTheyAreBackOrOld(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(4, 0) }, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		check := func(step string, later time.Duration, text string, severity doctor.Severity) {
			t.Helper()
			pass(time.Second)
			s, err := l.Model().Snapshot("/hbase")
			if err != nil {
				t.Fatal(err)
			}
			c := &doctor.Input{Now: time.Now().Add(later), Snapshot: s}
			findings := doctor.NewEvaluator(doctor.DefaultThresholds()).Evaluate(c).Anomalies
			slices.SortStableFunc(findings, worstFirst)
			if got := decide(gather(c), findings); got.Text != text || got.Severity != severity {
				t.Errorf("%s: got %q, %q; want %q, %q", step, got.Text, got.Severity, text, severity)
			}
		}
		check("at first", 0, "4 region servers up", "")
		q.Leave(rsPath(sourcetest.Server(1)), hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
		check("after a normal stop", 0, "3 of 4 region servers up", "")
		q.Leave(rsPath(sourcetest.Server(2)), silentFor(time.Second))
		check("after a failure", 0, "2 of 4 region servers up", doctor.Warning)
		check("two hours later", 2*time.Hour, "2 of 3 region servers up", doctor.Warning)
		check("two days later", 48*time.Hour, "2 region servers up", "")
		q.Join("rs", payload.ServerName{Host: sourcetest.Server(2).Host, Port: 1, StartCode: 9}, 0x777)
		check("with a new server on that host", 0, "3 of 4 region servers up", "")
		q.Leave("/hbase/master", silentFor(time.Second))
		check("without a master", 0, "3 of 4 region servers up, no active master", doctor.Critical)
		q.Join("master", sourcetest.Master(9), 0x778)
		q.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
		check("in a planned failover", 0, "3 of 4 region servers up, no active master", doctor.Warning)
		check("if no backup takes over", time.Minute, "3 of 4 region servers up, no active master", doctor.Critical)
	})
}

func TestClientsQuorumIsNotShutDown(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(0, 0) }, func(t *testing.T, l *Monitor, _ *sourcetest.Quorum) {
		s, err := l.Model().Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		copied, cluster := *s, *s.Cluster
		cluster.ClientCopy, cluster.Up, copied.Cluster = true, false, &cluster
		c := &doctor.Input{Now: time.Now(), Snapshot: &copied}
		got := decide(gather(c), doctor.NewEvaluator(doctor.DefaultThresholds()).Evaluate(c).Anomalies)
		if got.Severity != "" || !strings.Contains(got.Text, "copies") {
			t.Errorf("got %q, %q; want the copies, and no warning", got.Text, got.Severity)
		}
	})
}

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
				present.model.Writer().SetProbes("/hbase", &hbasemodel.Probes{Master: probe})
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

func TestLossesOfAServerThatKeepsAborting(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(3, 0) }, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		pass(time.Until(time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)))
		from, server := time.Now(), sourcetest.Server(1)
		restart := func() {
			server.StartCode++
			q.Join("rs", server, hbasemodel.SessionID(server.StartCode))
		}
		for n, reason := range []string{"no coprocessor", "cannot flush 1a; one", "cannot flush 2b; two"} {
			if n > 0 {
				restart()
			}
			pass(10 * time.Second)
			q.Leave(rsPath(server), hbasemodel.Departure{
				Cause: hbasemodel.CauseWithdrawn, Exit: hbasemodel.ExitAborted, AbortReason: reason,
			})
		}
		s, err := l.Model().Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, loss := range incident.Losses(s, s.Departures.Rows, nil) {
			when := incident.When(loss, func(t time.Time) string { return t.UTC().Format(time.TimeOnly) })
			got = append(got, loss.Why+" "+when+"; "+loss.Status)
		}
		if want := []string{
			"aborted twice, last at 00:10:30; still down",
			"aborted at 00:10:10; came back, and left again",
		}; !slices.Equal(got, want) {
			t.Errorf("Losses = %q; want %q", got, want)
		}
		restart()
		pass(time.Second)
		_, summary := incidentSince(t, l, from)
		for _, want := range []string{
			"Region server restarted", "00:10:10 Region server rs0001.dc1.example:16020: aborted; no coprocessor",
			"00:10:20 Region server rs0001.dc1.example:16020: aborted (twice in 10 s); cannot",
		} {
			if !strings.Contains(summary, want) {
				t.Errorf("got\n%s\nwant %q in it", summary, want)
			}
		}
	})
}

func TestPauseAndPowerCutAreTwoLosses(t *testing.T) {
	watched(t, func(q *sourcetest.Quorum) { q.Cluster(3, 0) }, func(t *testing.T, l *Monitor, q *sourcetest.Quorum) {
		from := time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)
		pass(time.Until(from) + time.Minute)
		for n, d := range []hbasemodel.Departure{{Paused: true}, {MachineLost: from.Add(5 * time.Second)}} {
			d.Cause, d.Heard = hbasemodel.CauseExpired, from
			q.Leave(rsPath(sourcetest.Server(n+1)), d)
		}
		pass(time.Second)
		_, summary := incidentSince(t, l, from)
		for _, want := range []string{
			"00:10:00 Region server rs0001.dc1.example:16020: paused;",
			"rs0002.dc1.example:16020: session expired; its machine stopped answering",
		} {
			if !strings.Contains(summary, want) {
				t.Errorf("got\n%s\nwant %q in it", summary, want)
			}
		}
	})
}
