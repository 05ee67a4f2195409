package probe

import (
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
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
