package monitor

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// After a restart, earlier findings are either listed as resolved or keep their original start.
func TestRecalledFindingsEndOrKeepTheirStart(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Put("/hbase/rs/whatever", nil, 1)
		f.Delete("/hbase/master")
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(time.Minute)
		before, err := l.Anomalies("/hbase")
		if err != nil || rules(before) != "M2 /hbase/master, R3 whatever" {
			t.Fatalf("got %+v, %v; want M2 and R3", before, err)
		}
		f.Write("/hbase/master", payload.Master{Server: master}, 101)
		next := New(Options{Quorum: f})
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = next.Run(ctx) })
		defer running.Wait()
		defer stop()
		pass(time.Minute)
		next.Recall(l)
		pass(2 * time.Second)
		now, err := next.Anomalies("/hbase")
		if err != nil || rules(now) != "R3 whatever" || !now.Rows[0].Since.Equal(before.Rows[1].Since) {
			t.Errorf("got %+v, %v; want R3, since the same time", now, err)
		}
		if len(now.Ended) != 1 || now.Ended[0].Rule != "M2" || !now.Ended[0].Since.Equal(before.Rows[0].Since) ||
			!now.Ended[0].Over.After(before.Examined) {
			t.Errorf("over: %+v", now.Ended)
		}
		later := &assessment{Anomalies: doctor.Anomalies{Cluster: "/hbase", Rows: now.Rows,
			Examined: now.Ended[0].Over.Add(25 * time.Hour)}}
		if next.evaluations.addEnded(later, &assessment{Anomalies: *now}, nil); len(later.Ended) != 0 {
			t.Errorf("a day later: %+v", later.Ended)
		}
	})
}

func TestResolvedProblemsSayThatTheyAreCut(t *testing.T) {
	c, start := newEvaluations(), time.Unix(0, 0)
	var found *assessment
	examine := func(after time.Duration, cleared ...doctor.Anomaly) {
		next := &assessment{Anomalies: doctor.Anomalies{Examined: start.Add(after)}}
		c.addEnded(next, found, cleared)
		found = next
	}
	for n := range MaxEnded {
		examine(time.Duration(n)*time.Second, doctor.Anomaly{Subject: fmt.Sprint(n)})
	}
	if !found.EndedCut.IsZero() {
		t.Errorf("a list that just fits: got a cut at %v, want none", found.EndedCut)
	}
	examine(time.Hour, doctor.Anomaly{Subject: "one more"})
	examine(2 * time.Hour)
	if len(found.Ended) != MaxEnded || !found.EndedCut.Equal(start) {
		t.Errorf("got %d problems, cut at %v; want %d, cut at %v", len(found.Ended), found.EndedCut, MaxEnded, start)
	}
	untold := New(Options{}).describeForgotten(start, found.Examined, found)
	if got, want := strings.Join(untold, " "), "only the latest 200 are kept"; !strings.Contains(got, want) {
		t.Errorf("got %q as not known, want %q in it", got, want)
	}
	if examine(maxEndedAge + time.Second); !found.EndedCut.IsZero() {
		t.Errorf("a day later: got a cut at %v, want none", found.EndedCut)
	}
}

// A record can be older than the znodes of its moment. Its findings stand unless those znodes refute them.
func TestOutdatedRecordStandsUnlessRefuted(t *testing.T) {
	found := []doctor.Anomaly{{Rule: "M2", Severity: doctor.Critical}}
	for name, c := range map[string]struct {
		replay doctor.Anomalies
		want   int
	}{
		"refuted":      {doctor.Anomalies{}, 0},
		"confirmed":    {doctor.Anomalies{Rows: found}, 1},
		"pending":      {doctor.Anomalies{Pending: found}, 1},
		"not examined": {doctor.Anomalies{NotExamined: []doctor.NotExamined{{Rule: "M2"}}}, 1},
	} {
		got := assessment{Anomalies: c.replay}
		got.addRecord(incident.LogRecord{Assessment: incident.Assessment{Found: found}})
		if len(got.Rows) != c.want || (got.Verdict.State == Critical) != (c.want > 0) {
			t.Errorf("%s: got %v and %+v; want %d critical findings", name, got.Verdict.State, got.Rows, c.want)
		}
	}
}
