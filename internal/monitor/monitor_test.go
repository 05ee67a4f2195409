package monitor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// watched runs a lookout over a quorum, in a bubble where time is free.
func watched(
	t *testing.T, prepare func(f *sourcetest.Quorum), test func(t *testing.T, l *Monitor, f *sourcetest.Quorum),
) {
	synctest.Test(t, func(t *testing.T) {
		f := quiet()
		prepare(f)
		l := New(Options{Quorum: f, Log: zerolog.Nop()})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		synctest.Wait()
		test(t, l, f)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run ended with %v", err)
		}
	})
}

// pass lets time pass, and all that it brings happen.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func rules(a *doctor.Anomalies) string {
	texts := []string{}
	for _, row := range a.Rows {
		texts = append(texts, row.Rule+" "+row.Subject)
	}
	return strings.Join(texts, ", ")
}

// news gives the anomalies' events after the one with the id.
func news(l *Monitor, after uint64) []string {
	texts := []string{}
	for _, e := range l.Model().Events(after, 4096).Events {
		if strings.HasPrefix(string(e.Kind), "anomaly-") {
			texts = append(texts, fmt.Sprintf("%s %s %s %s", e.Kind, e.Cluster, e.Name, e.New))
		}
	}
	return texts
}

func TestPhases(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) { f.Go(errBroken) }, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		if s := l.State(); s.Phase != Gone || s.Problem != errBroken.Error() {
			t.Fatalf("at first %+v", s)
		}
		if _, err := l.Sessions(t.Context()); !errors.Is(err, ErrAway) || !strings.Contains(err.Error(), "refused") {
			t.Errorf("asking gave %v", err)
		}
		if _, err := l.Anomalies("/hbase"); !errors.Is(err, hbasemodel.ErrNoCluster) {
			t.Errorf("anomalies gave %v", err)
		}
		cluster(f)
		f.Return()
		pass(time.Second)
		if s := l.State(); s.Phase != Watching || s.Problem != "" {
			t.Fatalf("then %+v", s)
		}
		since := l.State().Since
		pass(time.Minute)
		if s := l.State(); s.Since != since {
			t.Errorf("watching since %v, not %v", s.Since, since)
		}
		f.Go(errBroken)
		synctest.Wait()
		if s := l.State(); s.Phase != Gone {
			t.Fatalf("at last %+v", s)
		}
		if c, err := l.Model().Cluster("/hbase"); err != nil || c.ID != "a" {
			t.Errorf("what was seen last: %+v, %v", c, err)
		}
		for name, ask := range map[string]func() error{
			"sessions": func() error { _, err := l.Sessions(t.Context()); return err },
			"watches":  func() error { _, err := l.Watches(t.Context()); return err },
			"traffic":  func() error { _, err := l.Traffic(t.Context()); return err },
			"about":    func() error { _, err := l.About(t.Context()); return err },
			"znode":    func() error { _, err := l.Znode(t.Context(), "/hbase"); return err },
		} {
			if err := ask(); !errors.Is(err, ErrAway) {
				t.Errorf("%s gave %v", name, err)
			}
		}
	})
}

func TestStarting(t *testing.T) {
	if s := New(Options{Quorum: quiet()}).State(); s.Phase != Starting || s.Since.IsZero() {
		t.Errorf("%+v", s)
	}
}

// An anomaly is told when it has lasted, once, and taken back.
func TestRaisedAndCleared(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		last := l.Model().LastEvent()
		pass(time.Minute)
		a, err := l.Anomalies("/hbase")
		if err != nil || len(a.Rows) > 0 || len(a.Pending) > 0 || time.Since(a.Examined) > time.Second {
			t.Fatalf("healthy: %+v, %v", a, err)
		}
		f.Delete("/hbase/master")
		pass(14 * time.Second)
		if a, _ = l.Anomalies("/hbase"); len(a.Rows) != 1 || !a.Rows[0].Early {
			t.Fatalf("too early: %+v", a)
		}
		pass(3 * time.Second)
		if a, _ = l.Anomalies("/hbase"); rules(a) != "M2 /hbase/master" {
			t.Fatalf("in time: %+v", a)
		}
		f.Put("/hbase/master", payload.Encode("master:16000", payload.Master{Server: master}), 101)
		pass(time.Second)
		if a, _ = l.Anomalies("/hbase"); len(a.Rows) > 0 {
			t.Fatalf("at last: %+v", a)
		}
		want := []string{"anomaly-raised /hbase M2 critical", "anomaly-cleared /hbase M2 critical"}
		if got := news(l, last); !slices.Equal(got, want) {
			t.Errorf("told %v", got)
		}
	})
}

// While the quorum is away nothing is examined: silence is no ailment then.
func TestGoneAndBack(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Put("/hbase/rs/whatever", nil, 1)
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(time.Second)
		last := l.Model().LastEvent()
		f.Go(errBroken)
		pass(time.Hour)
		a, err := l.Anomalies("/hbase")
		if err != nil || rules(a) != "R3 whatever" || time.Since(a.Examined) < 59*time.Minute {
			t.Fatalf("away: %+v, %v", a, err)
		}
		if questions := f.Asked(sourcetest.AskSessions); questions > 5 {
			t.Errorf("asked %d times", questions)
		}
		f.Return()
		pass(3 * time.Second)
		if a, _ = l.Anomalies("/hbase"); rules(a) != "R3 whatever" || time.Since(a.Examined) > time.Second {
			t.Errorf("back: %+v", a)
		}
		if got := news(l, last); len(got) > 0 {
			t.Errorf("told %v", got)
		}
	})
}

// lasting is an error that says each time how long it has been so.
type lasting struct{ since time.Time }

func (e lasting) Error() string { return fmt.Sprintf("away for %v", time.Since(e.since)) }

// TestLogsOnce: an outage is one line in the log, however long it lasts.
func TestLogsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := quiet()
		var log bytes.Buffer
		l := New(Options{Quorum: f, Log: zerolog.New(&log)})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		for outages := range 2 {
			pass(time.Second)
			f.Go(lasting{time.Now()})
			pass(time.Minute)
			if n := strings.Count(log.String(), "the quorum is away"); n != outages+1 {
				t.Errorf("%d lines after %d outages", n, outages+1)
			}
			f.Return()
		}
		cancel()
		<-done
	})
}

// What happened once is found by the events, and a cluster that is gone takes its
// anomalies along.
func TestEventsAndLostClusters(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		f.Put("/hbase/hbaseid", payload.Encode("master:16000", payload.ClusterID{ID: "b"}), 0)
		pass(2 * time.Second)
		if a, err := l.Anomalies("/hbase"); err != nil || rules(a) != "T5 /hbase/hbaseid" {
			t.Fatalf("%+v, %v", a, err)
		}
		for _, path := range []string{"hbaseid", "running", "master", "rs/" + server.String(), "rs", "meta-region-server"} {
			f.Delete("/hbase/" + path)
		}
		pass(2 * time.Second)
		if a, err := l.Anomalies("/hbase"); err != nil || rules(a) != "T6 /hbase" {
			t.Errorf("%+v, %v", a, err)
		}
	})
}

// The quorum is asked once a second at most, and less where it does not tell.
func TestAsking(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Refuse(fmt.Errorf("%w: try hquorum", hbasemodel.ErrNotTold), sourcetest.AskTraffic)
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		for range 100 {
			f.Put("/hbase/table/t", payload.Encode("master:16000", payload.Table{}), 0)
			pass(100 * time.Millisecond)
		}
		sessions, traffic, about := f.Asked(sourcetest.AskSessions), f.Asked(sourcetest.AskTraffic), f.Asked(sourcetest.AskAbout)
		if sessions < 9 || sessions > 12 || traffic != 1 || about != 1 {
			t.Errorf("in 10 s sessions %d, traffic %d, about %d", sessions, traffic, about)
		}
		a, _ := l.Anomalies("/hbase")
		reasons := map[string]string{}
		for _, n := range a.NotExamined {
			reasons[n.Rule] = n.Reason
		}
		if !strings.Contains(reasons["Z1"], "try hquorum") || reasons["R6"] == "" || reasons["M1"] != "" {
			t.Errorf("not examined %v", reasons)
		}
		if told, err := l.Traffic(t.Context()); err != nil || told.Told || !strings.Contains(told.Reason, "try hquorum") {
			t.Errorf("traffic %+v, %v", told, err)
		}
		if s, err := l.Sessions(t.Context()); err != nil || !s.Told || len(s.Rows) != 2 || s.Rows[1].Role != hbasemodel.RoleMaster || s.Rows[0].Servers[0] != server.String() {
			t.Errorf("sessions %+v, %v", s, err)
		}
		if w, err := l.Watches(t.Context()); err != nil || !w.Told || w.Total != 7 {
			t.Errorf("watches %+v, %v", w, err)
		}
	})
}

// An answer that fails to come changes nothing for a while, and then leaves open what was
// found by it.
func TestFlakyAnswers(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Meet(hbasemodel.Session{ID: 1, Address: "10.0.0.1:9", Connected: true, TimeoutMs: 10_000})
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(2 * time.Second)
		last := l.Model().LastEvent()
		f.Refuse(errBroken, sourcetest.AskSessions)
		pass(5 * time.Second)
		if a, _ := l.Anomalies("/hbase"); rules(a) != "R7 timeout of 10 s" {
			t.Errorf("after 5 s %+v", a)
		}
		pass(10 * time.Second)
		if a, _ := l.Anomalies("/hbase"); len(a.Rows) != 1 || !a.Rows[0].Stale ||
			!slices.ContainsFunc(a.NotExamined, func(n notExamined) bool {
				return n.Rule == "R7" && strings.Contains(n.Reason, "refused")
			}) {
			t.Errorf("after 15 s %+v", a)
		}
		if got := news(l, last); !slices.Equal(got, []string{"anomaly-doubtful /hbase R7 info"}) {
			t.Errorf("told %v", got)
		}
	})
}

// A quorum that is slow to answer delays no view.
func TestSlowAnswers(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Slow(8 * time.Second)
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(2 * time.Second)
		f.Put("/hbase/rs/whatever", nil, 1)
		pass(500 * time.Millisecond)
		if a, _ := l.Anomalies("/hbase"); rules(a) != "R3 whatever" {
			t.Errorf("%+v", a)
		}
	})
}

// Whoever waits hears of changes at once, and of many as of few.
func TestChanges(t *testing.T) {
	watched(t, cluster, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(10 * time.Second)
		quiet := l.Changes()
		pass(10 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := quiet.Next(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("something changed by itself: %v", err)
		}
		heard := make(chan int)
		for range 3 {
			changes := l.Changes()
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				n := 0
				for changes.Next(ctx) == nil {
					n++
				}
				heard <- n
			}()
		}
		for range 1000 {
			f.Put("/hbase/table/t", payload.Encode("master:16000", payload.Table{}), 0)
			pass(5 * time.Millisecond)
		}
		for range 3 {
			if n := <-heard; n < 15 || n > 25 {
				t.Errorf("heard of %d changes in 5 s", n)
			}
		}
		changes, begin := l.Changes(), time.Now()
		f.Go(errBroken)
		if err := changes.Next(t.Context()); err != nil || time.Since(begin) > 0 || l.State().Phase != Gone {
			t.Errorf("heard that the quorum is away after %v: %v", time.Since(begin), err)
		}
	})
}

// Of a cluster that was found just now anomalies are known at once.
func TestAnomaliesAtOnce(t *testing.T) {
	watched(t, func(*sourcetest.Quorum) {}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		cluster(f)
		f.Put("/hbase/rs/whatever", nil, 1)
		synctest.Wait()
		if a, err := l.Anomalies("/hbase"); err != nil || rules(a) != "R3 whatever" {
			t.Errorf("%+v, %v", a, err)
		}
	})
}
