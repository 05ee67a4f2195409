package monitor_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/testkit/historytest"
)

// countingPast counts the evaluations of a replay. Each one asks for the revision.
type countingPast struct {
	*replay.Quorum
	evaluations int
}

func (p *countingPast) Revision() int64 {
	p.evaluations++
	return p.Quorum.Revision()
}

// replayed returns a Monitor that has reached the end of the files, and how often it has run the doctor.
func replayed(t *testing.T, o replay.Options) (l *monitor.Monitor, evaluations int) {
	t.Helper()
	q, err := replay.New(o)
	if err != nil {
		t.Fatal(err)
	}
	past := &countingPast{Quorum: q}
	l = monitor.New(monitor.Options{Quorum: q, Past: past, Events: replay.Events})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	changes := l.Changes()
	running.Go(func() { _ = l.Run(ctx) })
	for err == nil && l.State().Phase == monitor.Starting {
		err = changes.Next(ctx)
	}
	state := l.State()
	stop()
	running.Wait()
	if state.Phase != monitor.Watching {
		t.Fatalf("the replay ends in %+v, %v; want it to reach its point", state, err)
	}
	return l, past.evaluations
}

func eventsOf(l *monitor.Monitor) string {
	var all strings.Builder
	for _, e := range l.Model().Events(0, replay.Events).Events {
		fmt.Fprintln(&all, e.Time.UnixMilli(), e.Kind, e.Name, e.Note)
	}
	return all.String()
}

// noMaster returns the resolved finding that there was no master.
func noMaster(t *testing.T, l *monitor.Monitor) doctor.Ended {
	t.Helper()
	found, err := l.Anomalies("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(found.Ended, func(e doctor.Ended) bool { return e.Rule == "M2" })
	if at < 0 {
		t.Fatalf("the resolved findings are %+v; want M2 among them", found.Ended)
	}
	return found.Ended[at]
}

func TestAReplaySkipsOnlyWhatCannotChangeItsFindings(t *testing.T) {
	until := time.Now().Truncate(time.Second)
	from := until.Add(-23 * time.Hour)
	day := func() replay.Options {
		work := historytest.Work{Servers: 3, Rolls: 20, Restarts: 4, Failover: 20 * time.Second}
		o := replay.Options{Dir: t.TempDir()}
		if err := work.Write(o.Dir, from, until); err != nil {
			t.Fatal(err)
		}
		return o
	}
	unwatched, all := replayed(t, day())
	problem := noMaster(t, unwatched)

	// Each evaluation is valid for twelve hours, or until a server stops.
	healthy := func(at time.Time, resolved ...doctor.Anomaly) incident.Evaluation {
		x := incident.Evaluation{Cluster: "/hbase", At: at, Expires: at.Add(12 * time.Hour), Resolved: resolved}
		x.State = "healthy"
		return x
	}
	critical, stopping := healthy(problem.Since.Add(15*time.Second)), healthy(problem.Since.Add(-time.Hour))
	critical.State, critical.Found = "critical", []doctor.Anomaly{problem.Anomaly}
	stopping.Expires = stopping.At
	for name, log := range map[string][]incident.Evaluation{
		"watched":              {healthy(from), critical, healthy(problem.Over, problem.Anomaly), healthy(until)},
		"watched with a break": {healthy(from), stopping, healthy(problem.Over.Add(time.Hour)), healthy(until)},
	} {
		o := day()
		findings := incident.NewFindingLog(incident.LogOptions{Dir: o.Dir, Age: 48 * time.Hour, Size: 1 << 20})
		for _, x := range log {
			findings.Record(x)
		}
		findings.Read(until, until) // which writes first
		l, some := replayed(t, o)
		if got := noMaster(t, l); !got.Since.Equal(problem.Since) || !got.Over.Equal(problem.Over) {
			t.Errorf("%s: M2 lasts from %v to %v; want %v to %v",
				name, got.Since, got.Over, problem.Since, problem.Over)
		}
		if got, want := eventsOf(l), eventsOf(unwatched); got != want {
			t.Errorf("%s: the events are\n%s\nwant\n%s", name, got, want)
		}
		if some > all/2 {
			t.Errorf("%s: the doctor ran %d times; want at most half of the %d without a finding log", name, some, all)
		}
	}

	o := day()
	o.PointOnly = true
	l, few := replayed(t, o)
	if left, err := l.Model().Departures("/hbase"); err != nil || len(left.Rows) != 5 || few != 2 {
		t.Errorf("with PointOnly: got %+v, %v after %d evaluations; want 5 departures after 2", left, err, few)
	}
}
