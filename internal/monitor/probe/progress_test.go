package probe

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

const (
	hang          = "critical: Writes hang on rs1:1"
	unknownWrites = "unchecked: 2 region servers up, 4 regions open; writes not checked (rs1:1 does not show"
)

// A count is a number of writes at a second of the test.
type count func(second int) int

func never(int) int { return 0 }

func steadily(second int) int { return second }

func untilOneMinute(second int) int { return min(second, 60) }

// traffic is what a region of rs1 does.
type traffic struct {
	begun, ended count
	// busy returns the handlers that work on writes. The default is one for each write that has not ended.
	busy func(second int) []int
}

func handlers(n int) (all []int) {
	for i := range n {
		all = append(all, i)
	}
	return all
}

// write starts the traffic on a server of that version. The master's report is 3 s old.
func (w *world) write(version string, f traffic) {
	start := time.Now()
	second := func(age int) int { return max(int(time.Since(start).Seconds())-age, 0) }
	if f.busy == nil {
		f.busy = func(s int) []int { return handlers(f.begun(s) - f.ended(s)) }
	}
	w.set(func() {
		w.openOrders()
		w.readPoint = func() uint64 { return uint64(f.ended(second(0))) }
		w.counters["numActiveGeneralHandler"] = func() int { return len(f.busy(second(0))) }
		w.load = func() *pb.ClusterWork_Load {
			tasks := []*pb.ServerTask{{Description: new("idle"), Status: new("Waiting"), State: new(int32(1))}}
			for _, n := range f.busy(second(3)) {
				tasks = append(tasks, &pb.ServerTask{
					Description: new(fmt.Sprint(w.pool, ".handler=", n)), Status: new("c: Multi"),
					State: new(int32),
				})
			}
			if !isAtLeast(version, 2, 5) {
				tasks = nil
			}
			region := &pb.ClusterWork_Region{
				RegionSpecifier:    &pb.ClusterWork_Name{Value: []byte("orders")},
				WriteRequestsCount: new(uint64(f.begun(second(3)))),
			}
			load := &pb.ClusterWork_Load{Tasks: tasks, RegionLoads: []*pb.ClusterWork_Region{region}}
			load.NumberOfRequests = new(uint64(f.begun(1)))
			load.ReportEndTime = new(uint64(second(3)))
			return load
		}
	})
}

// eachVersion runs a test for servers that list their calls, and for those that only count them.
func eachVersion(t *testing.T, test func(t *testing.T, version string)) {
	for _, version := range []string{"2.2.3", "2.5.0"} {
		t.Run(version, func(t *testing.T) { test(t, version) })
	}
}

// The finding outlasts the member that has found it, and the time in which writes fail at once.
func TestHangLastsUntilWritesSucceed(t *testing.T) { eachVersion(t, hangAndFail) }

func hangAndFail(t *testing.T, version string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, version, 2, 3)
		w.write(version, traffic{begun: steadily, ended: untilOneMinute})
		stop := w.run(0)
		w.run(1)
		w.run(2)
		time.Sleep(time.Minute)
		w.expectVerdict(allWell)
		time.Sleep(75 * time.Second)
		w.expectVerdict(hang)
		stop()
		for range 180 {
			time.Sleep(time.Second)
			w.expect(2, "C5 Writes hang on rs1:1")
		}
		w.set(func() { w.failing, w.readPoint = true, func() uint64 { return uint64(time.Now().Unix()) } })
		for range 90 { // the WAL has timed out
			time.Sleep(time.Second)
			w.expect(2, "C5 Writes hang on rs1:1")
		}
		w.set(func() { w.failing = false })
		time.Sleep(15 * time.Second)
		w.expect(2)
	})
}

// The master is always new, as in a rolling upgrade.
func TestHangsAreFound(t *testing.T) {
	retries := func(s int) int { return 2 * (s / 60) } // of two clients
	waiting := func(s int) []int { return handlers(retries(s)) }
	twoClients := traffic{begun: func(s int) int { return min(s, 60) + retries(s) }, ended: untilOneMinute}
	manyClients := traffic{begun: steadily, ended: untilOneMinute}
	for name, c := range map[string]struct {
		version string
		traffic
		noWeb bool
		want  string
	}{
		"two clients":                 {"2.6.4", twoClients, true, hang},
		"beside a wrong family":       {"2.6.4", traffic{steadily, untilOneMinute, waiting}, true, hang},
		"two clients, old server":     {"2.4.18", twoClients, false, hang},
		"many clients, old server":    {"2.4.18", manyClients, false, hang},
		"old server without counters": {"2.4.18", manyClients, true, unknownWrites},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "2.6.4", 2, func(w *world) {
				w.write(c.version, c.traffic)
				w.set(func() { w.refusing["rs1 web"] = c.noWeb })
				time.Sleep(160 * time.Second)
				w.expectVerdict(c.want)
			})
		})
	}
}

func TestHangExplainsASilentServer(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.write("2.6.4", traffic{begun: func(s int) int { return min(s/60, 1) * 30 }, ended: never})
		time.Sleep(time.Minute)
		w.set(func() { w.answers["rs1"] = errHang })
		time.Sleep(90 * time.Second)
		w.expectVerdict(hang)
	})
}

// A WAL that times out frees the handlers, but that is no recovery.
func TestOnlyANewCellProvesRecovery(t *testing.T) {
	const remembered = "stale " + hang + " (rs1:1 does not show"
	for want, begun := range map[string]count{hang: steadily, remembered: func(s int) int { return min(s, 110) }} {
		inWorld(t, "2.2.3", 2, func(w *world) {
			ended := func(s int) int { return max(untilOneMinute(s), begun(s)*min(s/130, 1)) }
			w.write("2.2.3", traffic{begun: begun, ended: ended})
			w.raise("exceptions")
			w.set(func() { w.failing = true })
			time.Sleep(80 * time.Second)
			if want == hang { // the handlers run out before the hang is confirmed
				w.set(func() { w.answers["rs1 Scan"] = errHang })
			}
			time.Sleep(50 * time.Second)
			w.expect(0, "C5 Writes hang on rs1:1")
			w.set(func() { clear(w.answers) })
			time.Sleep(time.Minute)
			w.expectVerdict(want)
		})
	}
}

func TestWritesThatEndRaiseNoAlarm(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	saturated := func(int) []int { return handlers(30) }
	changing := func(s int) []int {
		r := rand.New(rand.NewPCG(1, uint64(s)))
		return r.Perm(30)[:r.IntN(20)]
	}
	cases := map[string]traffic{
		"put-if-absent":                    {untilOneMinute, untilOneMinute, saturated},
		"put-if-absent, more and more":     {untilOneMinute, untilOneMinute, handlers},
		"wrong family":                     {steadily, untilOneMinute, func(int) []int { return nil }},
		"wrong family on all handlers":     {steadily, never, saturated},
		"wrong family and put-if-absent":   {steadily, untilOneMinute, changing},
		"a region reopens again and again": {func(s int) int { return s % 50 }, steadily, saturated},
	}
	for period := 1; period < 100; period += 21 {
		rarely := func(second int) int { return second / period }
		cases[fmt.Sprint("one write in ", period)] = traffic{rarely, rarely, handlers}
	}
	eachVersion(t, func(t *testing.T, version string) {
		for name, f := range cases {
			t.Run(name, func(t *testing.T) {
				inWorld(t, version, 2, func(w *world) {
					w.write(version, f)
					w.set(func() { w.failing = true }) // as it looks when clients set their own timestamps
					time.Sleep(visitInterval)
					for range 5 * time.Minute / recheckDelay {
						time.Sleep(recheckDelay)
						w.expect(0)
					}
					w.expectVerdict(allWell)
				})
			})
		}
	})
}

// Without permission to read, only a suspicion makes the verdict UNCHECKED.
func TestDeniedReadPointIsNoEvidence(t *testing.T) {
	eachVersion(t, func(t *testing.T, version string) {
		inWorld(t, version, 2, func(w *world) {
			w.write(version, traffic{begun: steadily, ended: untilOneMinute})
			w.set(func() { w.readPoint = nil })
			time.Sleep(time.Minute)
			w.expectVerdict(allWell)
			time.Sleep(10 * time.Minute)
			w.expectVerdict(unknownWrites)
			w.set(func() {
				if w.denials != 1 {
					t.Errorf("got %s %d times, want it once", hbaserpc.AccessDenied, w.denials)
				}
			})
		})
	})
}

// Access control can hide all cells instead of denying a scan.
func TestHiddenCellsAreNoFailedWrites(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.write("2.6.4", traffic{begun: steadily, ended: steadily})
		w.raise("exceptions")
		time.Sleep(time.Minute)
		w.set(func() { w.hidden, w.answers["rs1"] = true, errHang })
		time.Sleep(time.Minute)
		w.set(func() { clear(w.answers) })
		time.Sleep(time.Minute)
		w.expectVerdict(unknownWrites)
		time.Sleep(maxRecoveryCheck)
		w.expectVerdict(allWell)
	})
}

func TestOnceChecksWrites(t *testing.T) {
	for _, c := range []struct {
		version string
		ended   count
		want    string
	}{{"2.2.3", steadily, unknownWrites}, {"2.6.4", steadily, allWell}, {"2.6.4", never, unknownWrites}} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, c.version, 2, 1)
			w.write(c.version, traffic{steadily, c.ended, func(int) []int { return handlers(2) }})
			w.probeOnce()
			w.expectVerdict(c.want)
		})
	}
}

// probeOnce does what a command with --zk does, a minute from now.
func (w *world) probeOnce() {
	time.Sleep(time.Minute)
	w.prober(0).Once(w.t.Context(), 10*time.Second, func(payload.ServerName, bool) bool { return true })
}

func TestScanJobIsNoHang(t *testing.T) {
	inWorld(t, "2.2.3", 2, func(w *world) {
		w.write("2.2.3", traffic{steadily, steadily, handlers})
		time.Sleep(time.Minute)
		w.raise("numCallsInScanQueue")
		w.set(func() { w.answers["rs1 Scan"] = errHang })
		time.Sleep(3 * time.Minute)
		w.expectVerdict("warning: Scans wait")
	})
}

func TestShortStall(t *testing.T) {
	for want, failing := range map[string]bool{hang: true, allWell: false} {
		inWorld(t, "2.2.3", 2, func(w *world) {
			ended := func(s int) int { return max(untilOneMinute(s), s*min(s/92, 1)) }
			w.write("2.2.3", traffic{begun: steadily, ended: ended})
			w.set(func() { w.failing = failing })
			w.staysQuiet(0, 90*time.Second)
			time.Sleep(time.Minute)
			w.expectVerdict(want)
		})
	}
}

func TestDifferentHangsPointToHDFS(t *testing.T) {
	inWorld(t, "2.6.4", 3, func(w *world) {
		w.write("2.6.4", traffic{begun: steadily, ended: untilOneMinute})
		time.Sleep(2 * time.Minute)
		w.expectVerdict(hang)
		w.set(func() { w.answers["rs2"] = errHang })
		time.Sleep(2 * time.Minute)
		examiner, blind := doctor.NewEvaluator(doctor.DefaultThresholds()), *w.snapshot(0)
		blind.Probes = nil // the findings become stale
		for _, s := range []*hbasemodel.Snapshot{w.snapshot(0), &blind} {
			var got []string
			for _, a := range examiner.Evaluate(&doctor.Input{Now: time.Now(), Snapshot: s}).Anomalies {
				if strings.Contains(a.Advice, "Check HDFS first") {
					got = append(got, a.Rule)
				}
			}
			slices.Sort(got)
			if !slices.Equal(got, []string{"C1", "C5"}) {
				t.Errorf("got the advice to check HDFS first from %q, want it from C1 and C5", got)
			}
		}
	})
}

// When their WALs time out, servers stop showing a hang one after the other.
func TestHangOutlastsItsEvidence(t *testing.T) {
	inWorld(t, "2.6.4", 3, func(w *world) {
		w.write("2.6.4", traffic{begun: steadily, ended: untilOneMinute})
		time.Sleep(2 * time.Minute)
		examiner, s := doctor.NewEvaluator(doctor.DefaultThresholds()), *w.snapshot(0)
		for _, hung := range [][]hbasemodel.HungWrites{s.Probes.Hung, nil} {
			s.Probes = new(*s.Probes)
			s.Probes.Hung, s.Probes.HungUnknown = hung, "rs2:1 does not show whether writes hang"
			got := examiner.Evaluate(&doctor.Input{Now: time.Now(), Snapshot: new(s)}).Anomalies
			if len(got) != 1 || got[0].Stale != (hung == nil) || !strings.Contains(got[0].Advice, "Check HDFS first") {
				t.Errorf("with %d hanging servers: got %+v, want C5 with the advice to check HDFS", len(hung), got)
			}
		}
	})
}
