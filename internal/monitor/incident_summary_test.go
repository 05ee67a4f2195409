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
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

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
