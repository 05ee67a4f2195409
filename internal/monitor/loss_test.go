package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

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
