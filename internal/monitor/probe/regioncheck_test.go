package probe

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
)

const allWell = "healthy: 2 region servers up, 4 regions open ()"

func wireName(s payload.ServerName) *pb.ServerName {
	return &pb.ServerName{HostName: &s.Host, Port: new(uint32(s.Port)), StartCode: new(uint64(s.StartCode))}
}

// listed returns a procedure that has just been submitted. Its state message has a single field.
func listed(id uint64, parent *uint64, class, data string, field byte, value []byte) *pb.ListedProcedure {
	return &pb.ListedProcedure{
		ProcId: &id, ParentId: parent, ClassName: new("org." + class), State: new(int32(3)),
		SubmittedTime: new(uint64(time.Now().UnixMilli())),
		StateMessage: []*pb.ProcedureData{
			{TypeUrl: new("hbase.pb." + data), Value: protowire.AppendBytes([]byte{field<<3 | 2}, value)},
		},
	}
}

// recovery returns the procedures of a master that has just begun to split a WAL of the dead server.
func recovery() []*pb.ListedProcedure {
	return []*pb.ListedProcedure{
		listed(1, nil, "ServerCrashProcedure", "ServerCrashStateData", 1, protoMessage{wireName(dead)}.Append(nil)),
		listed(2, new(uint64(1)), "SplitWALProcedure", "SplitWALData", 1, []byte("/WALs/gone/w.1")),
	}
}

// changeTable makes the master begin to enable or disable a table, and end its other procedures.
func (w *world) changeTable(table string, state payload.TableState) {
	verb := map[payload.TableState]string{payload.TableEnabling: "Enable", payload.TableDisabling: "Disable"}[state]
	name := protoMessage{&pb.TableName{Namespace: []byte("default"), Qualifier: []byte(table)}}.Append(nil)
	w.states = map[string]payload.TableState{table: state}
	w.work.Procedure = []*pb.ListedProcedure{listed(1, nil, verb+"TableProcedure", verb+"TableStateData", 2, name)}
}

// openOrders gives the cluster one table with three open regions.
func (w *world) openOrders() {
	w.regions, w.denied, w.work.Procedure = nil, "", nil
	for i, rows := range [][2]string{{"", "a"}, {"a", "b"}, {"b", ""}} {
		w.regions = append(w.regions, fakehbase.Region{
			Table: orders, ID: int64(i + 1), Start: rows[0], End: rows[1], Server: w.servers[1], State: "OPEN",
		})
	}
}

func TestRegionCheckReportsEachKindOfUnavailableRegion(t *testing.T) {
	const offline, missing = "1 region of table orders is offline", "1 region of table orders is missing"
	second := fmt.Sprintf("%032x", 2)
	for name, c := range map[string]struct {
		cause          func(*world)
		headline, says string
		repair         bool
	}{
		"closed":     {func(w *world) { w.regions[1].State = "CLOSED" }, offline, "assigns " + second, true},
		"first gone": {func(w *world) { w.regions = w.regions[1:] }, missing, `the rows before "a"`, true},
		"last gone":  {func(w *world) { w.regions = w.regions[:2] }, missing, `the rows from "b" on`, true},
		"broken row": {func(w *world) { w.regions[1].Broken = true }, missing, `from "a" to "b"`, true},
		"overlap":    {func(w *world) { w.regions[1].End = "c" }, "2 regions of table orders are overlap", "A6", false},
		"denied":     {func(w *world) { w.denied = second }, offline, "rs1:1, which does not serve it", false},
		"recovering": {
			func(w *world) { w.regions[1].Server, w.work.Procedure = dead, recovery() },
			offline, "ServerCrashProcedure 1 for gone:1, which waits for SplitWALProcedure 2 for the WAL w.1", false,
		},
		"recovery not stored yet": {
			func(w *world) { w.regions[1].Server, w.status.Dead = dead, []payload.ServerName{dead} },
			offline, "repair nothing yet", false,
		},
		"procedures unknown": {
			func(w *world) {
				w.regions[1].Server, w.answers["m GetProcedures"] = dead, exception(hbaserpc.AccessDenied)
			},
			offline, "repair nothing yet", false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "2.5.0", 2, func(w *world) {
				w.set(w.openOrders)
				w.expectVerdict("unchecked: 2 region servers up; regions not checked")
				time.Sleep(time.Minute)
				w.expectVerdict(allWell)
				w.set(func() { c.cause(w) })
				time.Sleep(90 * time.Second)
				w.expectVerdict("critical: " + c.headline)
				w.expect(0, c.says)
				if got := w.diagnosis(0); strings.Contains(got, "hbck") != c.repair {
					t.Errorf("got %q, want advice to use HBCK2: %t", got, c.repair)
				}
				w.set(w.openOrders)
				time.Sleep(35 * time.Second)
				w.expectVerdict(allWell)
			})
		})
	}
}

// Each piece of evidence is needed for a healthy verdict.
func TestMissingEvidence(t *testing.T) {
	for why, lose := range map[string]func(w *world, stop func()){
		"checked (the last reading of hbase:meta is out of date": func(_ *world, stop func()) {
			stop()
			time.Sleep(time.Minute)
		},
		"fully checked (rs1:1 has not confirmed": func(w *world, _ func()) {
			w.set(func() { w.answers["rs1"] = exception(hbaserpc.AccessDenied) })
			time.Sleep(time.Minute)
		},
		"fully checked (hbase:meta has an incomplete row": func(w *world, _ func()) {
			w.set(func() { w.regions[1].Server.StartCode, w.regions[1].State = payload.NoStartCode, "" })
			w.staysQuiet(0, 3*time.Minute)
		},
		"fully checked (table orders is being enabled": func(w *world, _ func()) {
			w.set(func() { w.changeTable("orders", payload.TableEnabling) })
			time.Sleep(maxTableChange + 2*visitInterval)
		},
		"fully checked (table abandoned is being enabled": func(w *world, _ func()) {
			w.set(func() { w.states = map[string]payload.TableState{"abandoned": payload.TableDisabling} })
			time.Sleep(visitInterval + recheckDelay + tickInterval)
		},
		"fully checked (the active master has not answered": func(w *world, _ func()) {
			w.quorum.Delete("/hbase/master")
			w.quorum.Write("/hbase/master", payload.Master{Server: w.master}, 1)
		},
		"fully checked (rs1:1 has just restarted": func(w *world, _ func()) {
			w.quorum.Delete("/hbase/rs/" + w.servers[1].String())
			w.quorum.Put("/hbase/rs/rs1,1,9", payload.Encode("regionserver:1", payload.RegionServerInfo{}), 3)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "2.5.0", 2, 1)
			w.set(w.openOrders)
			stop := w.run(0)
			time.Sleep(time.Minute + tickInterval/2)
			w.expectVerdict(allWell)
			lose(w, stop)
			w.expectVerdict("unchecked: 2 region servers up; regions not " + why)
		})
	}
}

func TestChangeOfOneTableLeavesTheClusterHealthy(t *testing.T) {
	for _, state := range []payload.TableState{payload.TableEnabling, payload.TableDisabling} {
		inWorld(t, "2.5.0", 2, func(w *world) {
			w.set(w.openOrders)
			time.Sleep(time.Minute)
			for n := range 5 { // one table after the other, for longer than one of them may take
				w.set(func() { w.changeTable(fmt.Sprint("new", n), state) })
				for range 8 {
					time.Sleep(5 * time.Second)
					w.expectVerdict(allWell)
				}
			}
		})
	}
}

// A single reading cannot tell since when a table has been changing.
func TestChangeOfUnknownAgeIsNotHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.5.0", 2, 1)
		w.openOrders()
		w.states = map[string]payload.TableState{"orders": payload.TableEnabling}
		w.probeOnce()
		w.expectVerdict("unchecked: 2 region servers up; regions not fully checked (table orders is being enabled")
	})
}

func TestSilentServerOfMetaIsNamed(t *testing.T) {
	inWorld(t, "2.5.0", 2, func(w *world) {
		time.Sleep(time.Minute)
		w.set(func() { w.answers["rs0"] = errHang })
		time.Sleep(2 * time.Minute)
		const want = "hbase:meta cannot be read: its server rs0:1 does not answer"
		if got := w.snapshot(0).Probes.Unread; got != want {
			t.Errorf("got the reason %q; want %q", got, want)
		}
	})
}

func TestRegionCheckFollowsMeta(t *testing.T) {
	inWorld(t, "2.5.0", 1, func(w *world) {
		move := func(state payload.RegionState) *hbasemodel.Census {
			w.quorum.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: w.servers[0], State: state}, 0)
			time.Sleep(2 * tickInterval)
			return w.snapshot(0).Probes.Census
		}
		move(payload.RegionOpening)
		time.Sleep(2 * time.Minute)
		w.expect(0, "hbase:meta is offline")
		opened := move(payload.RegionOpen)
		if len(opened.Unavailable) > 0 {
			t.Errorf("got %v after hbase:meta has opened; want no unavailable region", opened.Unavailable)
		}
		time.Sleep(recheckDelay / 2)
		if got := w.snapshot(0).Probes.Census.At; !got.Equal(opened.At) {
			t.Errorf("got another reading at %v; want none soon after that of %v", got, opened.At)
		}
	})
}

func TestShutdownEndsTheRegionCheck(t *testing.T) {
	inWorld(t, "2.5.0", 1, func(w *world) {
		w.quorum.Delete("/hbase/rs/" + w.servers[0].String())
		time.Sleep(time.Minute)
		w.expect(0, "hbase:meta is offline")
		w.quorum.Delete("/hbase/master")
		time.Sleep(recheckDelay + tickInterval)
		if got := w.snapshot(0).Probes.Census; got != nil {
			t.Errorf("got the census %+v without any server, want none", got)
		}
	})
}

func TestShortRowsAreReadAgain(t *testing.T) {
	inWorld(t, "2.6.4", 2, func(w *world) {
		w.set(w.openOrders)
		w.set(func() { w.shortRows = true })
		time.Sleep(time.Minute)
		w.expectVerdict(allWell)
	})
}

func TestEmptyBatchIsAMultiRequest(t *testing.T) {
	for length := 1; length < 300; length++ {
		name := bytes.Repeat([]byte("n"), length)
		action := hbaserpc.RegionAction{Region: hbaserpc.RegionSpecifier{Name: name}}
		want := (&hbaserpc.MultiRequest{Regions: []hbaserpc.RegionAction{action, action}}).Append(nil)
		if got := (emptyBatch{{full: name}, {full: name}}).Append(nil); !bytes.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}
