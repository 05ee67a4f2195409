package probe

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

// withDefaults is like inWorld, without the counters.
func withDefaults(t *testing.T, version string, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, version, 2, 1)
		w.uncounted = true
		w.openOrders()
		w.run(0)
		test(w)
	})
}

func TestDefaultChecksOnlyReadSamples(t *testing.T) {
	withDefaults(t, "2.6.4", func(w *world) {
		w.write("2.6.4", traffic{begun: steadily, ended: steadily})
		w.raise("exceptions")
		time.Sleep(2 * time.Minute)
		w.expectVerdict(allWell)
		w.uncounted = false // so that the diagnosis shows what is skipped
		w.expect(0, "skipped C7: to find writes that a full memstore rejects, turn on lookout.Options.Counters")
		w.uncounted = true
		w.expectCalls("rs1 web", 0, 0)
		w.expectCalls("rs1 Mutate", 0, 0)
		w.expectOnlySamples(2 * time.Minute)
		if got := *w.snapshot(0).Probes.Reports.Servers[w.servers[1].String()].Requests; got != 1 {
			t.Errorf("got %v requests a second, want the 1 that the master reports", got)
		}
		w.blockWriteHandlers()
	})
}

// blockWriteHandlers fills the handlers that rs1 reserves for writes at once, and expects a finding.
func (w *world) blockWriteHandlers() {
	w.t.Helper()
	w.set(func() { w.pool, w.answers["rs1 Mutate"] = "RWQ.Fifo.write", errHang })
	w.write("2.6.4", traffic{begun: func(int) int { return 15 }, ended: never})
	time.Sleep(90 * time.Second)
	w.expect(0, "C1 Region server rs1:1")
}

func TestHangsWithoutCounters(t *testing.T) {
	for version, want := range map[string]string{"2.5.0": hang, "2.4.18": unknownWrites} {
		withDefaults(t, version, func(w *world) {
			w.write(version, traffic{begun: steadily, ended: untilOneMinute})
			time.Sleep(135 * time.Second)
			w.expectVerdict(want)
			w.expectCalls("rs1 web", 0, 0)
		})
	}
}

func TestMemberWithoutCountersEndsWhatItInherits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.6.4", 2, 2)
		w.set(w.openOrders)
		w.raise("blockedRequestCount")
		stop := w.run(1)
		w.set(func() { w.notes["0"] = map[string][]byte{} })
		time.Sleep(90 * time.Second)
		w.set(func() { w.uncounted = true })
		w.run(0)
		time.Sleep(recheckDelay)
		w.expectVerdict("warning: Writes are rejected")
		stop()
		time.Sleep(90 * time.Second)
		w.expectVerdict(allWell)
	})
}

// A client's lasting mistake costs one sweep, and does not hide a region that breaks later.
func TestSuspicionReadsAllRegionsOnce(t *testing.T) {
	const regions = 120
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.set(func() { w.openTables(1, regions, w.servers[1:]) })
		time.Sleep(time.Minute)
		w.set(func() { clear(w.visits) })
		began := time.Now()
		failures := func(perSecond int) func() int {
			return func() int { return perSecond * int(time.Since(began).Seconds()) }
		}
		w.set(func() { w.counters["exceptions"] = failures(1) })
		time.Sleep(2 * time.Minute)
		w.expectCalls("rs1 Scan", regions, regions+6*sampleSize)
		w.set(func() { w.damaged, w.counters["exceptions"] = fmt.Sprintf("%032x", regions), failures(3) })
		time.Sleep(40 * time.Second)
		w.expectVerdict(lostBlocks)
	})
}

func TestSampleAsksForNoRow(t *testing.T) {
	var got []*hbaserpc.ScanRequest
	err := reader(func(in *hbaserpc.ScanRequest, _ *hbaserpc.ScanResponse) (hbaserpc.Block, error) {
		got = append(got, in)
		return nil, nil
	}).openScanner("region")
	if err != nil || len(got) != 1 {
		t.Fatalf("got %d requests and %v; want one", len(got), err)
	}
	if in := got[0]; *in.NumberOfRows != 0 || !in.CloseScanner || !in.Scan.BypassCache || in.Scan.TimeRange != nil {
		t.Errorf("got %+v with %+v; want a scanner on all files that closes at once, and no caching", in, in.Scan)
	}
}
