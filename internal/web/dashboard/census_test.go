package dashboard

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func threeServers(q *sourcetest.Quorum) { q.Cluster(3, 1) }

// probe pretends that HBase has answered: rs0000 has 1,200 regions, rs0001 has one, and rs0002 has none.
func (r *rig) probe(change func(*hbasemodel.Probes)) {
	masters, err := r.l.Model().Masters("/hbase")
	if err != nil {
		r.t.Fatal(err)
	}
	p := &hbasemodel.Probes{
		Master: &hbasemodel.MasterProbe{
			Server: masters.Active.Server, Epoch: masters.Active.Epoch, At: time.Now(),
			Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady}, Procedures: &hbasemodel.MasterProcedures{},
		},
		Census: &hbasemodel.Census{
			At: time.Now(), Expires: time.Now().Add(time.Minute), Counts: hbasemodel.RegionCounts{Open: 1201},
			Servers: map[string]int{sourcetest.Server(0).String(): 1200, sourcetest.Server(1).String(): 1},
		},
	}
	change(p)
	r.l.Model().SetProbes("/hbase", p)
	r.pass(2 * time.Second)
}

func TestOverviewSaysOnlyWhatHBaseAnswered(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.shows("/", "Not checked")
		r.hides("/", "Procedures", "Servers that left", "Peers and queues", "balancer", "req/s")
		r.hides("/", "0 regions", "had none", "answer good")

		r.probe(func(*hbasemodel.Probes) {})
		r.shows("/", "answer good", "<b>1,201</b> open", ">1 region<", `"tile idle"`)
		r.shows("/servers", `"Regions"> 1,200 <`, `"Regions"> 0 <`)

		r.probe(func(p *hbasemodel.Probes) { p.FaultsOmitted = "failing calls on <rs1>" })
		r.shows("/", "answer good", "Not checked: failing calls on &lt;rs1&gt;")

		r.probe(func(p *hbasemodel.Probes) {
			p.Census.Counts.Offline = 1
			p.Census.Unavailable = []hbasemodel.RegionGroup{
				{Table: "k", Fault: hbasemodel.RegionNotOpen, Count: 1, Names: []string{"all rows"}},
			}
		})
		r.shows("/", "Some rows of table k are offline", "1 range of rows of table <b>k</b>: not open")

		r.probe(func(p *hbasemodel.Probes) {
			p.Census.Counts.Offline = 6
			p.Census.Unavailable = []hbasemodel.RegionGroup{
				{Table: "k", Fault: hbasemodel.RegionClosed, Count: 6, Names: []string{"1588230740"}},
			}
			p.Hung = []hbasemodel.HungWrites{{Server: sourcetest.Server(1)}}
			p.Master.Procedures = &hbasemodel.MasterProcedures{
				Count: 1, Rows: []hbasemodel.MasterProcedure{{ID: 7, Class: "<Stuck>", State: "WAITING"}},
			}
		})
		r.shows("/", "<b>6</b> offline", "6 regions of table <b>k</b>", `"tile troubled"`, "&lt;Stuck&gt; 7",
			"The master had 1 unfinished procedure")

		r.pass(time.Minute)
		r.hides("/", "<b>1,201</b>", "1,200 regions")
	})
}

func TestAbortIsAlarmingAndStaysText(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.q.Leave("/hbase/rs/"+sourcetest.Server(1).String(), hbasemodel.Departure{
			Cause: hbasemodel.CauseWithdrawn, Exit: hbasemodel.ExitAborted, AbortReason: "<img src=x> in log roller",
		})
		r.q.Leave("/hbase/rs/"+sourcetest.Server(2).String(), hbasemodel.Departure{Cause: hbasemodel.CauseWithdrawn})
		r.pass(time.Second)
		r.shows("/", `"tile dead"`, `"tile exited"`, `"cause critical"`, "see its log")
		for _, page := range []string{"/", "/servers", "/timeline", "/incident"} {
			r.shows(page, "aborted", "&lt;img src=x&gt; in log roller")
			r.hides(page, "<img", ">aborted: ")
		}
	})
}

func TestTablesShowTheirRegionsAndTilesTheirLoad(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 1) }, func(r *rig) {
		const page, green = "/tables?q=table00000", "cause good"
		r.shows(page, "not checked")
		r.hides(page, green)
		r.probe(func(p *hbasemodel.Probes) { p.Requests = map[string]int{sourcetest.Server(1).String(): 1234} })
		r.shows(page, green)
		r.shows("/", ">1,234 req/s<")
		r.probe(func(p *hbasemodel.Probes) {
			p.Census.Unavailable = hbasemodel.RegionGroups{{Table: "table00000", Fault: "closed", Count: 6}}
		})
		r.shows(page, "6 closed")
		r.hides(page, green)
		on := map[string]bool{"split": false, "merge": true}
		r.l.Model().SetInventory("/hbase", hbasemodel.Inventory{Switches: on})
		r.shows("/", "split:")
		r.hides("/", "merge:")
	})
}

func TestOutageStaysVisibleWhenItIsOver(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.q.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
		r.pass(3 * time.Minute)
		r.q.Join("master", sourcetest.Master(1), sourcetest.MasterSession)
		r.pass(time.Second)
		r.probe(func(*hbasemodel.Probes) {})
		r.shows("/", "answer good")
		r.shows("/incident", `<rect class="critical"`, "1 outage, 3 min", "No master was active for 3 min",
			"found by M2", `<a href="#outage-0"`, `id="outage-0"`)
		r.shows("/incident?last=168h", `aria-current="true">1 week`, "1 outage, 3 min", " of 168 h")
		r.shows("/timeline", `<rect class="critical"`, `width="30.`) // 3 of the chart's 10 minutes
	})
}

func TestOwnServersAreNotUnusualClients(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.q.SetTraffic(hbasemodel.Traffic{Misses: []hbasemodel.Miss{
			{Path: "/hbase/hbaseid", Address: "10.7.7.1", Count: 2},
			{Path: "/x/hbaseid", Address: "10.7.7.2", Count: 1},
		}})
		r.shows("/sessions", "10.7.7.2", ">once,")
		r.hides("/sessions", "10.7.7.1")
	})
}

func TestTilesTellAPauseFromALostMachine(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.hides("/", "troubled")
		r.q.Meet(
			hbasemodel.Session{ID: sourcetest.ServerSession + 1, Paused: true},
			hbasemodel.Session{ID: sourcetest.ServerSession + 2, MachineLost: time.Now()},
		)
		r.pass(5 * time.Second)
		r.shows("/", "rs0001.dc1.example:16020, paused", "rs0002.dc1.example:16020, machine unreachable")
	})
}

func TestProbablyDeadServerIsNotUp(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.shows("/", "3 up<")
		r.q.Meet(hbasemodel.Session{
			ID: sourcetest.ServerSession + 1, Heard: time.Now(), Unreachable: []string{"10.0.0.1:16020"},
		})
		r.pass(5 * time.Second)
		r.shows("/", "2 of 3 region servers up", "2 up, 1 probably dead<")
	})
}
