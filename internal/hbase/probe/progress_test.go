package probe

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// A count is a number of writes at a second of the test.
type count func(second int) int

func steadily(second int) int { return second }

func untilOneMinute(second int) int { return min(second, 60) }

// write makes a region of rs1 begin and end writes. The master's count is 3 s old.
func (w *world) write(begun, ended count) {
	start := time.Now()
	at := func(n count, age int) uint64 { return uint64(n(max(int(time.Since(start).Seconds())-age, 0))) }
	w.set(func() {
		w.openOrders()
		w.readPoint = func() uint64 { return at(ended, 0) }
		w.loads = func() []*pb.ClusterWork_Server {
			var calls []*pb.ServerTask
			for w.readPoint != nil && w.readPoint()+uint64(len(calls)) < at(begun, 3) {
				calls = append(calls, &pb.ServerTask{
					Description: new(fmt.Sprint("handler=", len(calls))), Status: new("c: Mutate"), State: new(int32),
				})
			}
			return []*pb.ClusterWork_Server{{Server: wireName(w.servers[1]), ServerLoad: &pb.ClusterWork_Load{
				ReportEndTime: new(uint64(time.Now().UnixMilli())), Tasks: calls,
				RegionLoads: []*pb.ClusterWork_Region{{
					RegionSpecifier: noRegion.Append(nil), WriteRequestsCount: new(at(begun, 3)),
				}},
			}}}
		}
	})
}

// The problem outlasts the member that has found it, and the time in which writes fail at once.
func TestHangLastsUntilWritesSucceed(t *testing.T) {
	for _, version := range []string{"2.2.3", "2.5.0"} {
		t.Run(version, func(t *testing.T) { hangAndFail(t, version) })
	}
}

func hangAndFail(t *testing.T, version string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, version, 2, 3)
		w.write(steadily, untilOneMinute)
		stop := w.run(0)
		w.run(1)
		w.run(2)
		time.Sleep(time.Minute)
		w.expectVerdict(allWell)
		time.Sleep(time.Minute)
		w.expectVerdict("critical: Writes hang on rs1:1")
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

func TestReadPointRaisesNoFalseAlarm(t *testing.T) {
	for period := 1; period < 100; period += 7 {
		rarely := func(second int) int { return second / period }
		inWorld(t, "2.2.3", 2, func(w *world) {
			w.write(rarely, rarely)
			w.set(func() { w.failing = true }) // as it looks when clients set their own timestamps
			time.Sleep(visitInterval)
			w.staysQuiet(0, 5*time.Minute)
			w.expectVerdict(allWell)
		})
	}
}

func TestDeniedReadPointIsNoEvidence(t *testing.T) {
	inWorld(t, "2.2.3", 2, func(w *world) {
		w.write(steadily, steadily)
		w.set(func() { w.readPoint = nil })
		time.Sleep(10 * time.Minute)
		w.expectVerdict("unchecked: 2 region servers up, 4 regions open; writes not checked (rs1:1 does not show")
		w.set(func() {
			if w.denials != 1 {
				t.Errorf("got %s %d times, want it once", hbaserpc.AccessDenied, w.denials)
			}
		})
	})
}

func TestOneLookShowsNoReadPoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.2.3", 2, 1)
		w.write(steadily, steadily)
		w.prober(0).Once(t.Context(), time.Minute, func(payload.ServerName, bool) bool { return true })
		w.expectVerdict("unchecked: 2 region servers up, 4 regions open; writes not checked (before HBase 2.5")
	})
}
