package probe

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

// byDefault is like inWorld, without the counters.
func byDefault(t *testing.T, version string, test func(*world)) {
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
	byDefault(t, "2.6.4", func(w *world) {
		w.write("2.6.4", traffic{begun: steadily, ended: steadily})
		w.raise("exceptions")
		time.Sleep(2 * time.Minute)
		w.expectVerdict(allWell)
		w.expectOmitted("lookout.Options.Counters is off")
		w.expectCalls("rs1 web", 0, 0)
		w.expectCalls("rs1 Mutate", 0, 0)
		w.expectOnlySamples(2 * time.Minute)
		if got := w.snapshot(0).Probes.Requests[w.servers[1].String()]; got != 1 {
			t.Errorf("got %d requests a second, want the 1 that the master reports", got)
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
		byDefault(t, version, func(w *world) {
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
		w.expectCalls("rs1 Get", regions, regions+6*sampleSize)
		w.set(func() { w.damaged, w.counters["exceptions"] = fmt.Sprintf("%032x", regions), failures(3) })
		time.Sleep(40 * time.Second)
		w.expectVerdict(lostBlocks)
	})
}

func TestGetNamesOnlyTheCellThatTheScanFound(t *testing.T) {
	var got hbaserpc.Get
	err := reader(func(_ string, in, _ hbaserpc.Message) (hbaserpc.Block, error) {
		if get, is := in.(*hbaserpc.GetRequest); is {
			got = get.Get
		}
		return hbaserpc.Block{{Row: []byte("r"), Family: []byte("f"), Qualifier: []byte("q"), Timestamp: 7}}, nil
	}).try("region")
	const want = "r [{f [q]}] &{0 0}" // a time range that no file has
	if text := fmt.Sprintf("%s %s %v", got.Row, got.Columns, got.TimeRange); err != nil || text != want {
		t.Errorf("got a get of %s and %v, want %s", text, err, want)
	}
}

func TestLongSearchSparesItsTable(t *testing.T) {
	for givesUp, want := range map[bool]int{true: 1, false: 4} {
		scans, i := 0, &inspection{}
		c, regions := &cluster{}, []openRegion{{key: regionKey{"t", "a"}}, {key: regionKey{"t", "b"}}}
		for range 2 {
			i.sample.due = time.Time{}
			c.spare(i.read(func(_ string, _, out hbaserpc.Message) (hbaserpc.Block, error) {
				scans++
				out.(*hbaserpc.ScanResponse).Heartbeat = givesUp
				return nil, nil
			}, nil, i.choose(regions, sampleSize, c.spared), time.Hour))
		}
		if scans != want {
			t.Errorf("if the server gives up (%t): got %d scans, want %d", givesUp, scans, want)
		}
	}
}
