package probe

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var errLostBlock = &hbaserpc.RemoteError{
	Class: hbaserpc.IOException,
	Trace: "Could not seek to secret-row\n\tat x\nCaused by: org.RemoteException(org.BlockMissingException): blk_1",
}

const lostBlocks = "critical: Reads of table orders fail. They get IOException on rs1:1"

// raise makes counters of rs1 grow.
func (w *world) raise(names ...string) {
	w.set(func() {
		for _, name := range names {
			w.counters[name] = func() int { return int(time.Now().Unix()) }
		}
	})
}

func (w *world) expectCalls(key string, least, most int) {
	w.t.Helper()
	w.Lock()
	defer w.Unlock()
	if got := len(w.visits[key]); got < least || got > most {
		w.t.Errorf("got %d calls for %s, want %d to %d", got, key, least, most)
	}
}

func (w *world) expectOmitted(want string) {
	w.t.Helper()
	if got := w.snapshot(0).Probes.FaultsOmitted; !strings.Contains(got, want) || want == "" && got != "" {
		w.t.Errorf("got the omission %q, want %q", got, want)
	}
}

// Each fault is found within a minute, outlasts the member that has found it, and ends with its cause.
func TestFaultsAreFoundWithinAMinuteAndEndWithTheirCause(t *testing.T) {
	answer := func(method string, err error) func(*world) {
		return func(w *world) { w.answers["rs1 "+method] = err }
	}
	for name, c := range map[string]struct {
		counter string
		cause   func(*world)
		want    string
	}{
		"scans fail":        {"exceptions", answer("Scan", errLostBlock), lostBlocks},
		"calls are slow":    {"numActiveGeneralHandler", answer("Scan", errLostBlock), lostBlocks},
		"slow on HBase 2.1": {"numActiveHandler", answer("Scan", errLostBlock), lostBlocks},
		"scans break":       {"exceptions.ScannerResetException", func(*world) {}, "warning: Scans keep failing"},
		"a damaged file":    {"fsChecksumFailureCount", func(*world) {}, "warning: Reads keep finding"},
		"puts rejected":     {"exceptions.RegionTooBusyException", func(*world) {}, "warning: Writes are rejected"},
		"batches rejected":  {"blockedRequestCount", func(*world) {}, "warning: Writes are rejected"},
		"a scan job":        {"numCallsInScanQueue", answer("Scan", errHang), "warning: Scans wait"},
		"a space quota": {"none", func(w *world) {
			w.quotas = []*pb.SpaceQuotas_Table{{
				TableName: &pb.TableName{Namespace: []byte("default"), Qualifier: []byte("orders")},
				Snapshot:  &pb.SpaceQuotas_Snapshot{QuotaStatus: &pb.SpaceQuotas_Status{InViolation: new(true)}},
			}}
		}, "warning: Table orders exceeds its space quota. Puts get SpaceLimitingException on rs1:1"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "2.6.4", 2, 3)
				w.set(w.openOrders)
				stop := w.run(2)
				w.set(func() { w.notes["0"] = map[string][]byte{} }) // so that it posts, and stays the leader
				time.Sleep(time.Minute)
				w.run(0)
				w.run(1)
				w.raise(c.counter)
				w.set(func() { c.cause(w) })
				time.Sleep(time.Minute)
				stop()
				for range 90 {
					w.expectVerdict(c.want)
					time.Sleep(time.Second)
				}
				got := w.diagnosis(1)
				if got == "" || strings.Contains(got, "secret") || strings.Contains(got, "kill") {
					t.Errorf("got %q, want a finding without a row, and without the advice to kill", got)
				}
				w.set(func() {
					clear(w.answers)
					clear(w.counters) // counters that start again from 0 do not grow
					w.quotas = nil
				})
				time.Sleep(time.Minute)
				w.expectVerdict(allWell)
			})
		})
	}
}

// HBase caches its counters, so a reading can miss the errors of the last 10 s.
func TestStaleCountersShowFaultsWithinAMinute(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for counter, want := range map[string]string{
		"blockedRequestCount":              "warning: Writes are rejected",
		"exceptions.ScannerResetException": "warning: Scans keep failing",
		"fsChecksumFailureCount":           "warning: Reads keep finding",
	} {
		for phase := time.Duration(0); phase < visitInterval; phase += tickInterval {
			inWorld(t, "2.6.4", 2, func(w *world) {
				w.set(w.openOrders)
				time.Sleep(time.Minute + phase)
				time.AfterFunc(10*time.Second, func() { w.raise(counter) })
				time.Sleep(time.Minute)
				w.expectVerdict(want)
			})
		}
	}
}

func TestHealthyServersGetOnlySamplesAndNoExceptions(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.set(w.openOrders)
		w.raise("exceptions", "exceptions.rpcThrottling")
		w.staysQuiet(0, 5*time.Minute)
		w.expectVerdict(allWell)
		w.expectOmitted("")
		w.expectCalls("rs1 Mutate", 0, 0)
		w.expectOnlySamples(5 * time.Minute)
	})
}

func TestMistakesAreOnlyANotice(t *testing.T) {
	for _, class := range []hbaserpc.Class{"", hbaserpc.AccessDenied, throttled} {
		inWorld(t, "2.6.4", 2, func(w *world) {
			w.set(w.openOrders)
			w.raise("exceptions")
			if class != "" {
				w.set(func() { w.answers["rs1 Scan"] = exception(class) })
			}
			time.Sleep(10 * time.Minute)
			w.expectVerdict(allWell)
			w.expect(0, "C9 Some calls keep failing on rs1:1")
			if class != "" {
				w.expectCalls("rs1 Scan", 1, 1)
				w.expectOmitted("failing reads of table orders: hquorum's own read got")
			}
		})
	}
}

func TestBriefErrorsAreNoFault(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.set(w.openOrders)
		for range 10 { // in every phase of the inspections
			w.staysQuiet(0, 127*time.Second)
			w.raise("exceptions", "blockedRequestCount")
			w.set(func() { w.answers["rs1 Scan"] = errLostBlock })
			w.staysQuiet(0, 9*time.Second)
			w.set(func() {
				clear(w.answers)
				clear(w.counters)
			})
		}
	})
}

func TestUnreadableWebPort(t *testing.T) {
	for why, cause := range map[string]func(*world){
		"cannot connect":         func(w *world) { w.refusing["rs1 web"] = true },
		"did not answer in time": func(w *world) { w.webAnswer = "HTTP/1.0 200 OK\r\n" },
		"status 403":             func(w *world) { w.webAnswer = "HTTP/1.0 403 No\r\n\r\n" },
		"shows no counters":      func(w *world) { w.webAnswer = "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n{}" },
	} {
		inWorld(t, "2.6.4", 2, func(w *world) {
			w.set(w.openOrders)
			w.set(func() { cause(w) })
			w.staysQuiet(0, 2*time.Minute)
			w.expectVerdict(allWell)
			w.expectOmitted(why)
			if why == "status 403" {
				w.expectCalls("rs1 web", 1, 1)
			}
			w.expectCalls("rs1 Mutate", 0, 0)
			w.blockWriteHandlers()
		})
	}
}

const slowReads = "unchecked: 2 region servers up; regions not fully checked (rs1:1 is slow to answer"

func TestSlowReadIsNotHealthy(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.set(w.openOrders)
		time.Sleep(time.Minute)
		w.raise("exceptions")
		w.set(func() { w.answers["rs1 Scan"], w.visits["rs1 Scan"] = errHang, nil })
		w.staysQuiet(0, 45*time.Second)
		w.set(func() { clear(w.counters) })
		for range 2 * readTimeout / recheckDelay { // a timeout is no answer
			w.expectVerdict(slowReads)
			time.Sleep(recheckDelay)
		}
		w.expectCalls("rs1 Scan", 3, 3)
		w.set(func() { clear(w.answers) })
		time.Sleep(recheckDelay)
		w.expectVerdict(allWell)
	})
}

func TestOnceChecksReads(t *testing.T) {
	for want, answer := range map[string]error{lostBlocks: errLostBlock, slowReads: errHang} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "2.6.4", 2, 1)
			w.openOrders()
			w.raise("exceptions")
			w.answers["rs1 Scan"] = answer
			w.probeOnce()
			w.expectVerdict(want)
		})
	}
}

func TestExceptionNameHasTheCauseAndNoRow(t *testing.T) {
	if got, want := exceptionName(errLostBlock), "IOException from BlockMissingException"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLargeClustersGetBriefVisits(t *testing.T) {
	inWorld(t, "2.6.4", 250, func(w *world) {
		time.Sleep(firstVisitDelay + 5*time.Second)
		w.set(func() { w.refusing["rs1"], w.answers["rs2"] = true, exception(hbaserpc.CallQueueTooBig) })
		time.Sleep(visitInterval + 5*time.Second)
		if got := w.snapshot(0).Probes.Failures; len(got) != 1 || got[0].Server.Host != "rs2" {
			t.Errorf("got the failures %v after a brief visit, want only that of rs2", got)
		}
		time.Sleep(visitInterval)
		w.expect(0, "C1 Region server rs2:1", "C2 Region server rs1:1")
	})
}
