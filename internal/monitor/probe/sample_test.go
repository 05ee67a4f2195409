package probe

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// openTables deals the regions of some tables to servers. The first table is orders, and the IDs begin with 1.
func (w *world) openTables(tables, regionsEach int, on []payload.ServerName) {
	w.regions = nil
	for n := range tables * regionsEach {
		at := n % regionsEach
		r := fakehbase.Region{
			Table: orders, ID: int64(n + 1), Start: fmt.Sprint(100_000 + at), End: fmt.Sprint(100_001 + at),
			Server: on[n%len(on)], State: "OPEN",
		}
		if n >= regionsEach {
			r.Table.Qualifier = fmt.Sprint("t", n/regionsEach)
		}
		if at == 0 {
			r.Start = ""
		}
		if at == regionsEach-1 {
			r.End = ""
		}
		w.regions = append(w.regions, r)
	}
}

// expectOnlySamples fails unless rs1 has got one read of each region of orders in each inspection.
func (w *world) expectOnlySamples(during time.Duration) {
	w.t.Helper()
	w.expectCalls("rs1 Scan", 3*int((during-time.Minute)/inspectionInterval), 3*int(during/inspectionInterval))
	w.expectCalls("rs1 Get", 0, 0)
}

// reads returns when each region of the users' tables was read.
func (w *world) reads() (all [][]time.Time) {
	w.set(func() {
		for _, r := range w.regions {
			all = append(all, slices.Clone(w.visits[fmt.Sprintf("read %032x", r.ID)]))
		}
	})
	return all
}

func TestFailingReadsAreFoundByDefault(t *testing.T) {
	withDefaults(t, "2.6.4", func(w *world) {
		time.Sleep(time.Minute)
		w.expectVerdict(allWell)
		w.set(func() { w.answers["rs1 Scan"] = errLostBlock })
		time.Sleep(inspectionInterval + counterDelay + 2*tickInterval)
		w.expectVerdict(lostBlocks)
		w.set(func() { clear(w.answers) })
		time.Sleep(counterDelay + 2*tickInterval)
		w.expectVerdict(allWell)
		w.expectCalls("rs1 web", 0, 0)
	})
}

func TestServerWithoutAWebPortIsRead(t *testing.T) {
	for _, uncounted := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "2.6.4", 1, 1)
			s, info := w.name("rs1"), payload.RegionServerInfo{InfoPort: -1}
			w.quorum.Put("/hbase/rs/"+s.String(), payload.Encode("regionserver:1", info), w.session())
			w.servers = append(w.servers, s)
			w.uncounted, w.status.Servers, w.answers["rs1 Scan"] = uncounted, w.servers, errLostBlock
			w.openOrders()
			w.run(0)
			time.Sleep(time.Minute)
			w.expectVerdict(lostBlocks)
			w.expectCalls("m Scan", 0, 0)
		})
	}
}

// The alarm follows a damaged region to another server, whose sample would reach it only much later.
func TestDamageIsFoundAfterAMove(t *testing.T) {
	withDefaults(t, "2.6.4", func(w *world) {
		const each = 400
		w.set(func() {
			w.openTables(1, 2*each, w.servers)
			w.damaged = fmt.Sprintf("%032x", 2)
		})
		time.Sleep(each/sampleSize*inspectionInterval + time.Minute)
		w.expectVerdict(lostBlocks)
		w.set(func() { w.regions[1].Server = w.servers[0] })
		time.Sleep(90 * time.Second)
		w.expectVerdict("critical: Reads of table orders fail. They get IOException on rs0:1")
	})
}

// TestCostOfAPass checks the figures in docs/design/monitoring.md: a pass takes one turn for every 8 regions of a
// server, and the cluster gets at most 16 reads a second.
func TestCostOfAPass(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, c := range []struct {
		servers, each int
		pass          time.Duration
	}{
		{10, 100, 13 * 20 * time.Second},
		{100, 16, 2 * 50 * time.Second},
		{1000, 16, 2 * 500 * time.Second},
	} {
		t.Run(fmt.Sprint(c.servers), func(t *testing.T) {
			if c.servers > 100 {
				suite.In(t, suite.Doctor)
			}
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "2.6.4", c.servers, 1)
				w.uncounted = true
				w.openTables(c.each, c.servers, w.servers)
				w.run(0)
				time.Sleep(2*time.Minute + tickInterval/2)
				w.set(func() { clear(w.visits) })
				time.Sleep(c.pass)
				total, unread := 0, 0
				for _, times := range w.reads() {
					if total += len(times); len(times) == 0 {
						unread++
					}
				}
				t.Logf("%d reads in %v", total, c.pass)
				// The server of hbase:meta has one region more, and may need another turn.
				if most := 16 * int(c.pass.Seconds()); unread > 1 || total > most {
					t.Errorf("after %v, got %d reads and %d regions without one; want at most %d, and all regions read",
						c.pass, total, unread, most)
				}
			})
		})
	}
}

// Reads that are too slow for a whole sample must not leave out the same regions in each pass.
func TestSlowReadsStillCoverAllRegions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var regions []openRegion
		for n := range 30 {
			regions = append(regions, openRegion{regionKey{"t", fmt.Sprint(n)}, fmt.Append(nil, n)})
		}
		i, seen := &inspection{sample: newSample()}, map[string]bool{}
		for range 10 {
			i.read(func(in *hbaserpc.ScanRequest, _ *hbaserpc.ScanResponse) (hbaserpc.Block, error) {
				seen[string(in.Region.Name)] = true
				time.Sleep(2 * time.Second)
				return nil, nil
			}, nil, i.choose(regions, sampleSize, func(string) bool { return false }), 10*time.Second)
		}
		if len(seen) != len(regions) {
			t.Errorf("got %d regions in 10 samples of 3; want all %d", len(seen), len(regions))
		}
	})
}

func TestOnceReadsAllOfASmallCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.6.4", 2, 1)
		w.uncounted, w.damaged = true, fmt.Sprintf("%032x", 77)
		w.openTables(1, 100, w.servers[1:])
		w.probeOnce()
		w.expectVerdict(lostBlocks)
	})
}

// thrown returns an exception that tells the client not to try again, with more lines of its stack trace.
func thrown(class hbaserpc.Class, lines ...string) *hbaserpc.RemoteError {
	return &hbaserpc.RemoteError{Class: class, DoNotRetry: true, Trace: "no\n" + strings.Join(lines, "\n")}
}

const (
	inHook  = "\tat " + coprocessorHost + ".execOperation(CoprocessorHost.java:1)"
	because = "Caused by: java.io.FileNotFoundException: f"
)

// A table that denies reads raises no alarm, and gets one read an hour, however many servers it has.
func TestDeniedReadsAreQuietAndRare(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Doctor)
	for name, denial := range map[string]error{
		"access control":               exception(hbaserpc.AccessDenied),
		"a throttle":                   exception(throttled),
		"a space quota":                thrown("org.apache.hadoop.hbase.quotas.SpaceLimitingException"),
		"a coprocessor":                thrown(hbaserpc.DoNotRetry, inHook),
		"a coprocessor, with a cause":  thrown("com.example.Forbidden", inHook, because),
		"a server that lacks the call": exception(hbaserpc.UnsupportedMethod),
	} {
		t.Run(name, func(t *testing.T) {
			if name != "access control" { // each takes seconds to simulate its hour
				suite.In(t, suite.Doctor)
			}
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "2.6.4", 8, 1)
				w.uncounted = true
				w.openTables(1, 70, w.servers[1:])
				for _, s := range w.servers[1:] {
					w.answers[s.Host+" Scan"] = denial
				}
				w.run(0)
				time.Sleep(2 * tickInterval)
				w.staysQuiet(0, time.Minute)
				time.Sleep(51 * time.Minute)
				w.expectVerdict("healthy")
				w.expectOmitted("failing reads of table orders: hquorum's own read got")
				if got := len(slices.Concat(w.reads()...)); got < 1 || got > inspectionsPerTick {
					t.Errorf("got %d denied reads; want only those that began together", got)
				}
				w.set(func() {
					clear(w.answers)
					w.damaged = fmt.Sprintf("%032x", 1)
				})
				time.Sleep(11 * time.Minute)
				w.expectVerdict(lostBlocks)
			})
		})
	}
}

func TestDamageIsNoDenial(t *testing.T) {
	for _, e := range []*hbaserpc.RemoteError{
		errLostBlock, thrown(corruptFile), thrown(corruptFile, inHook), thrown(scannerReset, because),
		thrown(hbaserpc.DoNotRetry, because), {Class: hbaserpc.IOException, Trace: inHook},
	} {
		if isDenial(e) {
			t.Errorf("denies(%s, %q) = true; want false", e.Class, e.Trace)
		}
	}
}

func TestManyDeniedTablesCostADenialAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tables = 600
		c, denials := &cluster{}, 0
		for hour := range 30 {
			for n := range tables {
				if table := fmt.Sprint(n); !c.skippedTables[table].isActive() {
					c.skipTables(map[string]error{table: exception(hbaserpc.AccessDenied)})
					denials += min(hour/10, 1)
				}
			}
			time.Sleep(time.Hour)
		}
		if most := 20 * 90; denials == 0 || denials > most {
			t.Errorf("got %d denials in the last 20 hours; want 1 to %d", denials, most)
		}
	})
}
