package probe

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

const (
	masking    = "com.example.Masking"
	controller = "org.apache.hadoop.hbase.security.access.AccessController"
	// twoTables is the verdict about the cluster of withTwoTables.
	twoTables = "healthy: 2 region servers up, 7 regions open ()"
)

// withTwoTables runs a test on the tables orders and t1, whose regions are all on rs1. Clients write to orders, and a
// counter raises a suspicion. No read may run a foreign coprocessor.
func withTwoTables(t *testing.T, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.6.4", 2, 1)
		w.write("2.6.4", traffic{steadily, steadily, func(int) []int { return handlers(2) }})
		w.openTables(2, 3, w.servers[1:])
		w.raise("exceptions")
		test(w)
		w.set(func() {
			if got := slices.DeleteFunc(w.hooks.passed, func(c string) bool { return c == controller }); len(got) > 0 {
				t.Errorf("got reads that passed %q; want none", got)
			}
		})
	})
}

func (w *world) expectLeftAlone(want ...string) {
	w.t.Helper()
	if got := w.snapshot(0).Probes.LeftAlone; !slices.Equal(slices.Sorted(maps.Keys(got)), want) {
		w.t.Errorf("got %q left alone; want the tables %q", got, want)
	}
}

var allTables = []string{"hbase:meta", "orders", "t1"}

func TestForeignCoprocessorsAreLeftAlone(t *testing.T) {
	for name, c := range map[string]struct {
		load      func(*world)
		leftAlone []string
	}{
		"on a table":             {func(w *world) { w.alter("t1", masking) }, []string{"t1"}},
		"beside HBase's own":     {func(w *world) { w.alter("t1", controller, masking) }, []string{"t1"}},
		"named like HBase's own": {func(w *world) { w.alter("t1", "com.example.AccessController") }, []string{"t1"}},
		"on hbase:meta":          {func(w *world) { w.alter("hbase:meta", masking) }, allTables},
		"on the servers":         {func(w *world) { w.hooks.everywhere = []string{masking} }, allTables},
		"on the servers, and on a table": {func(w *world) {
			w.hooks.everywhere = []string{masking}
			w.alter("t1", masking)
		}, allTables},
		"on the servers, and on a table that they all have": {func(w *world) {
			w.hooks.everywhere = []string{controller, masking}
			w.regions[3].Server = w.servers[0]
			w.alter("t1", masking)
		}, allTables},
		"on a table, with HBase's own on the servers": {func(w *world) {
			w.hooks.everywhere = []string{controller}
			w.regions[3].Server = w.servers[0]
			w.alter("t1", masking)
		}, []string{"t1"}},
		"on a table of a server that hides its settings": {func(w *world) {
			w.webAnswer = "HTTP/1.0 403 No\r\n\r\n"
			w.alter("t1", masking)
		}, allTables},
		"on a table that hquorum may not describe": {func(w *world) {
			w.hooks.undescribed = []string{"t1"}
			w.alter("t1", masking)
		}, allTables},
		"on two tables, of which hquorum may describe one": {func(w *world) {
			w.hooks.undescribed = []string{"t1"}
			w.alter("t1", masking)
			w.alter("orders", masking)
		}, []string{"orders", "t1"}},
		"only HBase's own": {func(w *world) {
			w.hooks.master, w.hooks.everywhere = []string{controller}, []string{controller}
			w.hooks.undescribed = allTables
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoTables(t, func(w *world) {
				c.load(w)
				w.probeOnce()
				w.expectLeftAlone(c.leftAlone...)
				w.set(func() { w.load = nil })
				w.run(0)
				time.Sleep(2 * time.Minute)
				w.expectVerdict(twoTables)
				w.expectLeftAlone(c.leftAlone...)
				if !slices.Contains(c.leftAlone, "orders") {
					w.set(func() { w.damaged = fmt.Sprintf("%032x", 2) })
					time.Sleep(time.Minute)
					w.expectVerdict(lostBlocks)
				}
			})
		})
	}
}

// The regions reopen with the coprocessor in every phase of the reports and the reads.
func TestAlterWhileTheChecksRun(t *testing.T) {
	for _, undescribed := range [][]string{nil, allTables} {
		for phase := time.Duration(0); phase < inspectionInterval; phase += 3 * tickInterval / 2 {
			withTwoTables(t, func(w *world) {
				w.hooks.undescribed = undescribed
				w.run(0)
				time.Sleep(30*time.Second + phase)
				w.alter("orders", masking)
				time.Sleep(time.Minute)
				w.expectOmitted("a read might run the coprocessor Masking")
			})
		}
	}
}

func TestRemovedCoprocessorStaysUntilItsRegionsReopen(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.alter("orders", masking)
		w.alter("t1", masking)
		w.run(0)
		time.Sleep(time.Minute)
		w.declare("t1")
		time.Sleep(5 * time.Minute)
		w.expectLeftAlone("orders", "t1")
		w.alter("t1")
		w.alter("orders")
		time.Sleep(time.Minute)
		w.expectLeftAlone()
	})
}

// The settings show nothing here, as on servers without a web port.
func TestServersCoprocessorStaysWhenTablesDeclareIt(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.hooks.everywhere, w.webAnswer = []string{masking}, "HTTP/1.0 200 OK\r\n\r\n<configuration/>"
		w.openTables(2, 4, w.servers)
		w.run(0)
		time.Sleep(time.Minute)
		w.alter("t1", masking)
		time.Sleep(2 * time.Minute)
		w.expectLeftAlone(allTables...)
	})
}

// A restart is how a server gets a coprocessor from hbase-site.xml.
func TestMetaIsNotReadBeforeItsServerHasReported(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.run(0)
		time.Sleep(time.Minute + tickInterval/2)
		w.set(func() { w.hooks.everywhere = []string{masking} })
		reopened := payload.MetaRegionServer{Server: w.servers[0], State: payload.RegionOpen}
		w.quorum.Write("/hbase/meta-region-server", reopened, 0)
		time.Sleep(time.Minute)
		w.expectLeftAlone(allTables...)
	})
}

func TestNothingIsReadWithoutReports(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.hooks.everywhere, w.answers["m GetClusterStatus"] = []string{masking}, exception(hbaserpc.PleaseHold)
		w.run(0)
		time.Sleep(2 * time.Minute)
		w.expectVerdict("unchecked: 2 region servers up; regions not checked (no master reports the coprocessors")
	})
}

func TestReadsGoOnWithoutAMaster(t *testing.T) {
	withDefaults(t, "2.6.4", func(w *world) {
		time.Sleep(time.Minute)
		w.quorum.Delete("/hbase/master")
		w.set(func() { w.damaged, w.regions[2].State = fmt.Sprintf("%032x", 1), "CLOSED" })
		time.Sleep(2 * time.Minute)
		w.expect(0, "C6 Reads of table orders fail", "A5 1 region of table orders is offline")
	})
}

func TestOfflineRowsAreFoundWithoutMeta(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.hooks.everywhere, w.load = []string{masking}, nil
		w.run(0)
		time.Sleep(time.Minute)
		w.set(func() { w.regions[1].State = "CLOSED" })
		time.Sleep(90 * time.Second)
		w.expectVerdict("critical: Some rows of table orders are offline")
		w.expect(0, `the rows from "100001" to "100002" are on no region server`)
		if got := w.diagnosis(0); strings.Contains(got, "hbck") {
			t.Errorf("got %q; want no repair without hbase:meta", got)
		}
		w.set(func() { w.states = map[string]payload.TableState{"orders": payload.TableDisabled} })
		time.Sleep(time.Minute)
		w.expectVerdict("healthy: 2 region servers up, 4 regions open")
		w.set(func() { w.answers["rs1 GetOnlineRegion"] = exception(hbaserpc.CallQueueTooBig) })
		time.Sleep(time.Minute)
		w.expectVerdict("unchecked: 2 region servers up; regions not checked (rs1:1 has not listed its regions)")
	})
}

func TestHangingWritesBesideACoprocessor(t *testing.T) {
	const unknown = "unchecked: 2 region servers up, 7 regions open; writes not checked"
	for table, want := range map[string]string{"t1": hang, "orders": unknown} {
		withTwoTables(t, func(w *world) {
			w.write("2.6.4", traffic{begun: steadily, ended: untilOneMinute})
			w.openTables(2, 3, w.servers[1:])
			w.alter(table, masking)
			w.run(0)
			time.Sleep(135 * time.Second)
			w.expectVerdict(want)
		})
	}
}

func TestMastersCoprocessorGetsNoRequestForAList(t *testing.T) {
	for class, least := range map[string]int{masking: 0, controller: 1} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "3.0.0", 2, 1)
			w.openOrders()
			w.hooks.master = []string{class}
			w.run(0)
			time.Sleep(2 * time.Minute)
			w.expectVerdict(allWell)
			for _, method := range []string{
				"GetProcedures", "GetTableDescriptors", "GetTableNames", "ListNamespaceDescriptors",
				"ListReplicationPeers",
			} {
				w.expectCalls("m "+method, least, 4*least)
			}
			if class == masking {
				w.expect(0, "skipped A7: asking for the master's procedures would run its coprocessor Masking")
			}
		})
	}
}

func TestMasterGetsACoprocessorLater(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.alter("t1", masking)
		w.run(0)
		time.Sleep(time.Minute)
		w.set(func() { w.hooks.master = []string{masking} })
		time.Sleep(2 * time.Minute)
		w.expectLeftAlone(allTables...)
	})
}

func TestSettingsAreReadOnce(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.uncounted = true
		w.alter("t1", masking)
		w.run(0)
		time.Sleep(10 * time.Minute)
		w.expectCalls("rs0 web", 0, 0)
		w.expectCalls("rs1 web", 1, 1)
	})
}

func TestDeniedDescriptorsAreAskedForRarely(t *testing.T) {
	withTwoTables(t, func(w *world) {
		w.hooks.undescribed = allTables
		w.alter("t1", masking)
		w.run(0)
		time.Sleep(10 * time.Minute)
		w.expectCalls("m GetTableDescriptors", 1, 1)
	})
}

func TestUnreadableMetaIsNoFailureOfTheSample(t *testing.T) {
	withDefaults(t, "2.6.4", func(w *world) {
		time.Sleep(time.Minute)
		w.set(func() { w.answers["rs0 Get"], w.visits["rs1 Scan"] = errLostBlock, nil })
		w.staysQuiet(0, 2*time.Minute)
		w.expectCalls("rs1 Scan", 0, 0)
	})
}

// A Go program can also become the master of Java's region servers, whose first one creates the znode splitWAL.
func TestGoServersNeedNoReports(t *testing.T) {
	for java, want := range map[bool]string{false: "critical: Reads of table orders fail", true: "unchecked"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "zetta", 2, 1)
			w.openOrders()
			w.damaged, w.answers["m GetClusterStatus"] = fmt.Sprintf("%032x", 1), exception(hbaserpc.UnsupportedMethod)
			w.quorum.Delete("/hbase/master")
			frame, _ := payload.Open(payload.Encode("master:1", payload.Master{Server: w.master}))
			w.quorum.Put("/hbase/master", payload.SealSalted("master:1", frame.Body, znodes.CandidateSalt()), 1)
			if java {
				w.quorum.Put("/hbase/splitWAL", nil, 0)
			}
			w.run(0)
			time.Sleep(2 * time.Minute)
			w.expectVerdict(want)
		})
	}
}

// hooks are the coprocessors of a world, by their full class names.
type hooks struct {
	master, everywhere []string
	// declared are in the tables' descriptors, and open on their regions.
	declared, open map[string][]string
	// reopened is when a table's regions have last opened.
	reopened map[string]time.Time
	// undescribed are the tables whose descriptors access control hides.
	undescribed []string
	// passed has each coprocessor that a read has run.
	passed []string
}

// loaded returns the coprocessors of some regions.
func (h *hooks) loaded(regions []*pb.ClusterWork_Region) []string {
	all := slices.Clone(h.everywhere)
	for _, r := range regions {
		all = append(all, h.open[tableOf(r.RegionSpecifier.Value)]...)
	}
	return all
}

// settings returns a region server's page /conf.
func (h *hooks) settings() []byte {
	return fmt.Appendf(nil, "<configuration><property><name>hbase.coprocessor.region.classes</name>"+
		"<value>%s</value></property></configuration>", strings.Join(h.everywhere, ",\n"))
}

// named returns classes as servers report them.
func named(classes []string) (all []*pb.Coprocessor) {
	for _, class := range classes {
		all = append(all, &pb.Coprocessor{Name: new(path.Base(strings.ReplaceAll(class, ".", "/")))})
	}
	return all
}

// declare sets the coprocessors in a table's descriptor.
func (w *world) declare(table string, classes ...string) {
	w.set(func() { w.hooks.declared[table] = classes })
}

// alter also reopens the table's regions.
func (w *world) alter(table string, classes ...string) {
	w.declare(table, classes...)
	w.set(func() { w.hooks.open[table], w.hooks.reopened[table] = classes, time.Now() })
}

// pass records the coprocessors that a read of a region runs.
func (w *world) pass(region *hbaserpc.RegionSpecifier) {
	w.hooks.passed = slices.Concat(w.hooks.passed, w.hooks.everywhere, w.hooks.open[tableOf(region.Name)])
	w.hooks.passed = slices.Compact(slices.Sorted(slices.Values(w.hooks.passed)))
}

// sentStatus is a masterStatus as a master sends it.
type sentStatus struct{ *masterStatus }

func (m sentStatus) Append(dst []byte) []byte {
	return protoMessage{&m.loaded}.Append(m.masterStatus.Append(dst))
}

// tables returns the tables that have regions.
func (w *world) tables() []payload.TableName {
	all := []payload.TableName{hbaserpc.MetaInfo.Table}
	for _, r := range w.regions {
		if !slices.Contains(all, r.Table) {
			all = append(all, r.Table)
		}
	}
	return all
}

func (w *world) regionCounts() (all []*pb.ClusterWork_Table) {
	for _, table := range w.tables() {
		counts := &pb.ClusterWork_Counts{TotalRegions: new(uint32(1))}
		if w.states[table.String()] == payload.TableDisabled {
			counts.TotalRegions = new(uint32)
		}
		name := &pb.TableName{Namespace: []byte(table.Namespace), Qualifier: []byte(table.Qualifier)}
		all = append(all, &pb.ClusterWork_Table{TableName: name, RegionStatesCount: counts})
	}
	return all
}

// serveHooks answers the calls with which the checks avoid coprocessors.
func (w *world) serveHooks(s *hbaserpc.Server) {
	w.hooks = hooks{declared: map[string][]string{}, open: map[string][]string{}, reopened: map[string]time.Time{}}
	hbaserpc.Handle(s, hbaserpc.ClientService, "Get",
		func(_ context.Context, c *hbaserpc.Call, in *hbaserpc.GetRequest) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
				w.pass(&in.Region)
				written := w.hooks.reopened[tableOf(in.Get.Row)].UnixMilli() >= in.Get.TimeRange.From
				return &hbaserpc.GetResponse{Result: &hbaserpc.Result{Exists: &written}}, nil
			})
		})
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetTableDescriptors",
		func(_ context.Context, c *hbaserpc.Call, _ *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) { return w.descriptors(), nil })
		})
	hbaserpc.Handle(s, hbaserpc.AdminService, "GetOnlineRegion",
		func(_ context.Context, c *hbaserpc.Call, _ *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
				out := &hbaserpc.GetOnlineRegionResponse{}
				for _, r := range slices.Backward(w.regions) {
					if r.Server.Host == c.Remote.String() && r.State == "OPEN" {
						out.Regions = append(out.Regions,
							hbaserpc.RegionInfo{ID: r.ID, Table: r.Table, Start: []byte(r.Start), End: []byte(r.End)})
					}
				}
				return out, nil
			})
		})
}

func (w *world) descriptors() *hbaserpc.GetTableDescriptorsResponse {
	out := &hbaserpc.GetTableDescriptorsResponse{}
	for _, table := range w.tables() {
		schema := hbaserpc.TableSchema{Table: table}
		for n, class := range w.hooks.declared[table.String()] {
			schema.Attributes = append(schema.Attributes,
				hbaserpc.Pair{Name: fmt.Sprint("coprocessor$", n+1), Value: "|" + class + "|1001|"})
		}
		if !slices.Contains(w.hooks.undescribed, table.String()) {
			out.Schemas = append(out.Schemas, schema)
		}
	}
	return out
}
