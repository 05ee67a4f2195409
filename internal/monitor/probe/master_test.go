package probe

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// Only the master that has seen a server die can show that an operator has cleared it.
func TestClearedServerIsNotMissed(t *testing.T) {
	for cleared, want := range map[bool]string{true: allWell, false: "warning: Region server rs2:1 timed out"} {
		inWorld(t, "2.6.4", 3, func(w *world) {
			w.set(w.openOrders)
			time.Sleep(visitInterval)
			w.set(func() { w.status.Servers, w.status.Dead = w.servers[:2], w.servers[2:] })
			w.quorum.Leave("/hbase/rs/"+w.servers[2].String(), hbasemodel.Departure{Cause: hbasemodel.CauseExpired})
			time.Sleep(visitInterval)
			w.expectVerdict("warning")
			w.set(func() { w.status.Dead = nil })
			if cleared {
				time.Sleep(visitInterval)
			}
			w.quorum.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
			w.set(func() { w.master = w.name("m2") })
			w.quorum.Write("/hbase/master", payload.Master{Server: w.master}, w.session())
			time.Sleep(time.Minute)
			w.expectVerdict(want)
		})
	}
}

func TestStepCountsFromItsTurn(t *testing.T) {
	before := &hbasemodel.MasterProbe{Procedures: &hbasemodel.MasterProcedures{}}
	for visit, c := range []struct{ step, want int64 }{{1, 0}, {1, 0}, {2, 30}, {2, 30}, {3, 90}} {
		step := &hbasemodel.MasterProcedure{ID: uint64(c.step), Region: fmt.Sprint(c.step), Since: time.Unix(0, 0)}
		rows := []hbasemodel.MasterProcedure{{WaitsFor: step}}
		dateSteps(rows, before)
		if got := step.Since.Unix(); got != c.want {
			t.Errorf("visit %d: got a step from second %d, want %d", visit, got, c.want)
		}
		before.At, before.Procedures.Rows = time.Unix(30*int64(visit), 0), rows
	}
}

func TestMaintenanceMode(t *testing.T) {
	for version, want := range map[string]bool{"3.0.0": true, "2.6.4": true, "2.1.0": false} {
		inWorld(t, version, 3, func(w *world) {
			on := func(hbaserpc.Flag) hbaserpc.Message { return &hbaserpc.Flag{On: true} }
			w.set(func() { w.replies["IsMasterInMaintenanceMode"] = on })
			time.Sleep(3 * visitInterval)
			if got := w.snapshot(0).Probes.Master.MaintenanceMode; got != want {
				t.Errorf("HBase %s: got MaintenanceMode %t; want %t", version, got, want)
			}
		})
	}
}

// An exception is an answer, but not one that shows a server to run. The last server has no regions.
func TestStoppedServerDoesNotCountAsAnswering(t *testing.T) {
	for _, class := range []hbaserpc.Class{hbaserpc.ServerStopped, hbaserpc.ServerNotRunning} {
		inWorld(t, "2.6.4", 3, func(w *world) {
			w.set(w.openOrders)
			for _, answer := range []error{nil, exception(class), nil} {
				changed := time.Now()
				w.set(func() { w.answers[w.servers[2].Host] = answer })
				time.Sleep(2*visitInterval + firstVisitDelay)
				if got := w.snapshot(0).Probes.Answered; got.After(changed) != (answer == nil) {
					t.Errorf("with the answer %v since %v, got Answered %v; want it later only without an error",
						answer, changed, got)
				}
			}
		})
	}
}

func TestMasterOnLoopback(t *testing.T) {
	for name, c := range map[string]struct {
		address    string
		everywhere bool
		want       int
	}{
		"only there":           {"127.0.1.1", false, 1},
		"on all addresses":     {"127.0.1.1", true, 0},
		"on its own interface": {"198.18.9.9", false, 0},
	} {
		inWorld(t, "2.6.4", 1, func(w *world) {
			w.set(func() {
				w.addresses["m"] = netip.MustParseAddr(c.address)
				if w.origins[1] = w.addresses["m"]; c.everywhere {
					w.addresses["m, from outside"] = ownAddress
				}
			})
			time.Sleep(visitInterval)
			if got := w.snapshot(0).Probes.Master.RefusesAt; len(got) != c.want {
				t.Errorf("it listens %s: got refusals at %q; want %d", name, got, c.want)
			}
		})
	}
}

// The very first master writes the cluster's id only when HDFS has left safe mode.
func TestFirstMasterIsCalled(t *testing.T) {
	inWorld(t, "2.6.4", 1, func(w *world) {
		w.quorum.Put("/hbase/splitWAL", nil, 0)
		w.quorum.Delete("/hbase/running")
		w.quorum.Delete("/hbase/hbaseid")
		w.set(func() { w.answers["m"] = exception(hbaserpc.ServerNotRunning) })
		time.Sleep(2 * visitInterval)
		w.expect(0, "A1", "safe mode")
	})
}

// A member that hangs leaves its note, and the others show its results until they take over.
func TestResumedMasterIsCalledAsSoonAsAMemberTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.5.0", 1, 2)
		stopFirst := w.run(0)
		w.run(1)
		time.Sleep(time.Minute)
		w.set(func() { w.answers["m"] = errHang })
		time.Sleep(2*time.Minute + tickInterval/2)
		w.expect(1, "C1 The active master")
		for last := w.snapshot(1).Probes; w.snapshot(1).Probes == last; { // until the first member has just posted
			time.Sleep(tickInterval)
		}
		var notes map[string][]byte
		w.set(func() { notes = w.notes["0"] })
		stopFirst()
		w.set(func() { w.notes["0"], w.answers["m"] = notes, nil })
		time.Sleep(takeoverTimeout + claimDelay + 2*tickInterval)
		if got := w.snapshot(1).Probes.Failures; len(got) > 0 {
			t.Errorf("got %+v after the takeover; want no failure", got)
		}
	})
}

func TestThrottleIsAskedForWhereOnlyTheMasterHasIt(t *testing.T) {
	for _, c := range []struct {
		version, table string
		want           hbasemodel.Availability
	}{
		{"3.0.1", "quota", hbasemodel.Kept},
		{"2.6.8", "quota", hbasemodel.Kept},
		{"3.0.1", "acl", hbasemodel.NotKept}, // without quotas, each call would cause a warning in the master's log
		{"3.0.0", "quota", hbasemodel.Absent},
		{"2.6.4", "quota", hbasemodel.Absent},
	} {
		inWorld(t, c.version, 1, func(w *world) {
			w.quorum.Write("/hbase/table/hbase:"+c.table, payload.Table{}, 0)
			w.set(func() {
				w.replies["GetTableNames"] = func(hbaserpc.Flag) hbaserpc.Message {
					names := []payload.TableName{{Namespace: "hbase", Qualifier: c.table}}
					return &hbaserpc.GetTableNamesResponse{Tables: names}
				}
			})
			for _, on := range []bool{true, false} {
				w.set(func() {
					w.replies["IsRpcThrottleEnabled"] = func(hbaserpc.Flag) hbaserpc.Message {
						return &hbaserpc.Flag{On: on}
					}
				})
				time.Sleep(visitInterval)
				asked, wantAsked := false, c.want == hbasemodel.Kept
				w.set(func() { asked = len(w.visits["m IsRpcThrottleEnabled"]) > 0 })
				got := w.snapshot(0).Switches.Rows[3]
				if got.Keeping.Availability != c.want || asked != wantAsked || asked && got.On != on {
					t.Errorf("%+v, on: %t: got %+v, asked: %t; want asked: %t", c, on, got, asked, wantAsked)
				}
			}
		})
	}
}
