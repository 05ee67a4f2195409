package probe

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// TestLargeRepliesAreRare gives the master replies that are worth 100 s each.
func TestLargeRepliesAreRare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, large, readings := newWorld(t, "2.6.4", 2, 1), strings.Repeat("x", 100*bytesPerSecond), 0
		w.openOrders()
		w.work.Procedure = recovery()
		w.work.Procedure[0].ClassName = &large
		w.load = func() *pb.ClusterWork_Load {
			readings++
			task := &pb.ServerTask{Description: &large, Status: new(""), State: new(int32)}
			return &pb.ClusterWork_Load{Tasks: []*pb.ServerTask{task}}
		}
		defer w.run(0)()
		time.Sleep(200 * time.Second)
		w.set(func() {
			if lists := len(w.visits["m GetProcedures"]); lists != 2 || readings != 2 {
				t.Errorf("in 200 s, got %d lists of procedures and %d of tasks; want 2 of each", lists, readings)
			}
		})
		if got := w.snapshot(0).Probes.Master; !got.ProceduresPaused || time.Since(got.At) > visitInterval {
			t.Errorf("the last visit to the master is %+v; want a recent one without procedures", got)
		}
	})
}

func TestSlowProceduresAreLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.6.4", 1, 1)
		w.answers["m GetProcedures"] = errHang
		defer w.run(0)()
		time.Sleep(2 * time.Minute)
		paused := w.snapshot(0).Probes.Master.ProceduresPaused
		w.set(func() {
			if lists := len(w.visits["m GetProcedures"]); lists != 1 || !paused {
				t.Errorf("asked for the procedures %d times (paused: %t); want once, and then a pause", lists, paused)
			}
		})
	})
}

// FuzzMasterReplies reads the replies that package hbaserpc does not decode.
func FuzzMasterReplies(f *testing.F) {
	f.Add(protoMessage{&pb.GetProceduresResponse{Procedure: recovery()}}.Append(nil))
	f.Fuzz(func(t *testing.T, reply []byte) {
		var listed pb.GetProceduresResponse
		if (protoMessage{&listed}).Decode(reply) == nil {
			for _, p := range unfinishedProcedures(&listed) {
				if p.State == "" || p.Since.After(time.Now()) {
					t.Errorf("got %s since %v; want a state, and a time in the past", p, p.Since)
				}
			}
		}
		if n := jmxPage(reply).number("exceptions"); n < 0 {
			t.Errorf("got the counter %d; want at least 0", n)
		}
		var work pb.ClusterWork
		if (protoMessage{&work}).Decode(reply) == nil {
			var p writeProgress
			for _, report := range work.GetClusterStatus().GetLiveServers() {
				p.updateCounts(report.ServerLoad, true)
				p.evaluate(listedCalls(report.ServerLoad), true)
			}
		}
	})
}
