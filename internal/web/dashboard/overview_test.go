package dashboard

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestOverviewShowsTheLoss(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 1) }, func(r *rig) {
		r.shows("/", `"answer unknown"`, ">3 up<")
		r.hides("/", "epoch", "0x10001")
		r.shows("/timeline", "epoch", "0x10001")
		for _, n := range []int{1, 2} {
			crash := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true, Heard: time.Now()}
			r.q.Leave("/hbase/rs/"+sourcetest.Server(n).String(), crash)
		}
		r.pass(time.Second)
		r.shows("/", "1 of 3 up · crashed: 2", "rs0001.dc1.example:16020, crashed")
		r.shows("/servers", "still down")
		r.hides("/", `"answer good"`, `"answer unknown"`, "No problems found")
		for _, page := range []string{"/", "/servers", "/timeline", "/incident"} {
			r.shows(page, "crashed")
			r.hides(page, "session expired", ">expired<", "crashed: its")
		}
		back := sourcetest.Server(1)
		back.StartCode++
		r.q.Join("rs", back, 0x777)
		r.pass(time.Second)
		r.shows("/", "What to do:")
		if got := strings.Count(r.page("/"), `class="tile dead"`); got != 1 {
			t.Errorf("got %d dead tiles after one of two servers came back, want 1", got)
		}
	})
}

func TestProseShowsCommandsAsEscapedCode(t *testing.T) {
	got := prose("Run `a <b>` at 2026-03-01T03:12:00Z.")
	const want = `Run <code>a &lt;b&gt;</code> at 2026-03-01T03:12:00Z.`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestZoomTakesAnyAddress(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 1) }, func(r *rig) {
		for query, want := range map[string]string{
			"from=946684700&to=946684760":           `data-from="946684700" data-to="946684760"`,
			"from=946684759&to=946684760":           `data-from="946684750" data-to="946684760"`,
			"from=1&to=9223372036854775807":         `data-from="946080060" data-to="946684860"`,
			"from=9&to=3&span=%3C":                  `data-to="946684860"`,
			"from=99999999999998&to=99999999999999": `data-to="946684860"`,
		} {
			r.shows("/timeline?"+query, want)
			sound(t, query, r.page("/timeline?"+query))
		}
	})
}

func TestMastersAreNamedWithTheirTroubles(t *testing.T) {
	const paused = " <span>paused</span>"
	active, backup := `</time></span></span>`, "<b>m2.dc1.example:16000</b> <small><span>backup</span>"
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 0) }, func(r *rig) {
		r.shows("/", "<b>m1.dc1.example:16000</b> <small><span>active for", backup)
		r.hides("/", paused)
		r.q.Meet(hbasemodel.Session{ID: sourcetest.MasterSession, Paused: true})
		r.pass(3 * time.Second)
		r.shows("/", active+paused, `"tile active troubled"`)
		r.hides("/", backup+paused)
		r.q.Meet(hbasemodel.Session{ID: sourcetest.MasterSession + 1, Paused: true})
		r.pass(3 * time.Second)
		r.shows("/", backup+paused)
		r.shows("/server?name=m2.dc1.example:16000", "Backup master", "paused")
	})
}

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
	r.l.Model().Writer().SetProbes("/hbase", p)
	r.pass(2 * time.Second)
}

func TestOverviewSaysOnlyWhatHBaseAnswered(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.shows("/", "not checked")
		r.hides("/", "Procedures", "Servers that left", "Peers and queues", "balancer", "req/s")
		r.hides("/", "0 regions", "had none", "answer good")

		r.probe(func(*hbasemodel.Probes) {})
		r.shows("/", "answer good", "<b>1,201</b> open", ">1 region<", `"tile idle"`)
		r.shows("/servers", `"Regions" class="number">1,200<`, `"Regions" class="number">0<`)

		r.probe(func(p *hbasemodel.Probes) { p.FaultsOmitted = "failing calls on <rs1>" })
		r.shows("/", "answer good")
		r.hides("/", "failing calls")
		r.shows("/doctor", "Not checked: failing calls on &lt;rs1&gt;")

		r.probe(func(p *hbasemodel.Probes) {
			p.Census.Counts.Offline = 1
			p.Census.Unavailable = []hbasemodel.RegionGroup{
				{Table: "k", Fault: hbasemodel.RegionNotOpen, Count: 1, Names: []string{"all rows"}},
			}
		})
		r.shows("/", "Some rows of table k are offline", `1 range of rows of <a href="table?name=k">k</a>: not open`)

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
		r.shows("/", "<b>6</b> offline", `6 regions of <a href="table?name=k">`, `"tile troubled"`,
			"&lt;Stuck&gt; 7", "The master had 1 unfinished procedure")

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
		r.shows("/", `"tile dead"`, `"tile exited"`)
		r.shows("/servers", `"cause critical"`, "see its log")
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
		r.probe(func(p *hbasemodel.Probes) {
			p.Reports = &hbasemodel.Reports{Expires: p.Census.Expires, Servers: map[string]hbasemodel.Load{
				sourcetest.Server(1).String(): {Requests: new(1234.0)},
			}}
		})
		r.shows(page, green)
		r.shows("/", ">1,234 req/s<")
		r.probe(func(p *hbasemodel.Probes) {
			p.Census.Unavailable = hbasemodel.RegionGroups{{Table: "table00000", Fault: "closed", Count: 6}}
		})
		r.shows(page, "6 closed")
		r.hides(page, green)
		on := map[string]bool{"split": false, "merge": true}
		r.l.Model().Writer().SetInventory("/hbase", hbasemodel.Inventory{Switches: on})
		r.shows("/", "<dt>split</dt>")
		r.hides("/", "<dt>merge</dt>")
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
		r.shows("/", "2 of 3 up · probably dead: 1<")
	})
}

// HBase 3 has no znodes for its tables and queues. The pages show what its master reports, and never a zero before it
// has answered.
func TestHBase3TablesAndQueuesComeFromTheMaster(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
		q.Write("/hbase/running", payload.NewClusterUp(time.Now()), 0)
		q.Join("master", sourcetest.Master(1), 1)
		info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "3.0.0"}}
		q.Write("/hbase/rs/"+sourcetest.Server(0).String(), info, 2)
	}, func(r *rig) {
		r.hides("/", "<b>0</b> tables")
		masters, _ := r.l.Model().Masters("/hbase")
		r.l.Model().Writer().SetProbes("/hbase", &hbasemodel.Probes{Master: &hbasemodel.MasterProbe{
			Epoch:     masters.Active.Epoch,
			Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady, AfterMs: 24_000},
		}, Failures: []hbasemodel.ProbeFailure{{Server: sourcetest.Server(0), Kind: hbasemodel.FailureSilent}}})
		r.l.Model().Writer().SetInventory("/hbase", hbasemodel.Inventory{
			Tables:     []*hbasemodel.Table{{Name: "orders"}, {Name: "users", State: payload.TableDisabled}},
			Namespaces: []*hbasemodel.Namespace{{Name: "default"}},
			Switches:   map[string]bool{"balancer": false, "normalizer": true},
			Peers:      []*hbasemodel.Peer{{ID: "dr", StateOrigin: &hbasemodel.Origin{}}},
			Queues: []*hbasemodel.Queue{{
				Name: "dr", Owner: sourcetest.Server(0).String(), OwnerLives: true,
				Backlog: &hbasemodel.Backlog{WALs: 7, LagMs: 9000},
			}},
		})
		r.l.Reevaluate()
		r.shows("/", "<b>2</b> tables", "</span>off</span>")
		r.shows("/server?name=m1.dc1.example:16000", "ready after 24 s")
		r.hides("/", "normalizer")
		r.shows("/", "0 of 1 up · does not answer: 1")
		r.shows("/timeline", "ready after 24 s")
		r.shows("/tables", "orders", "DISABLED", "default")
		r.shows("/replication", "9 s behind", `"WALs">7<`)
		for _, page := range []string{"/", "/tables", "/replication"} {
			r.hides(page, `path="`, "out of date")
			sound(t, page, r.page(page))
		}
	})
}

func TestOpensOnHBaseBesideJobs(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(1, 0)
		q.Put("/an-ended-job/backup-masters", []byte{}, 0)
		q.Put("/a-job/backup-masters", []byte{}, 0)
		q.Write("/a-job/master", payload.Master{Server: sourcetest.Master(7)}, 7)
	}, func(r *rig) {
		r.shows("/", sourcetest.Master(1).Host, "/a-job", "no HBase")
		r.hides("/", sourcetest.Master(7).Host, "/an-ended-job")
		r.shows("/?cluster=/a-job", sourcetest.Master(7).Host)
		r.shows("/?cluster=/an-ended-job", "/an-ended-job", "cluster=%2Fhbase")
	})
}
