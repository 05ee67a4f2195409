package dashboard

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// HBase 3 has no znodes for its tables and queues. The pages show what its master reports, and never a zero before it
// has answered.
func TestInventory(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
		q.Write("/hbase/running", payload.NewClusterUp(time.Now()), 0)
		q.Join("master", sourcetest.Master(1), 1)
		info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "3.0.0"}}
		q.Write("/hbase/rs/"+sourcetest.Server(0).String(), info, 2)
	}, func(r *rig) {
		r.hides("/", "<b>0</b> tables")
		masters, _ := r.l.Model().Masters("/hbase")
		r.l.Model().SetProbes("/hbase", &hbasemodel.Probes{Master: &hbasemodel.MasterProbe{
			Epoch:     masters.Active.Epoch,
			Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady, AfterMs: 24_000},
		}, Failures: []hbasemodel.ProbeFailure{{Server: sourcetest.Server(0), Kind: hbasemodel.FailureSilent}}})
		r.l.Model().SetInventory("/hbase", hbasemodel.Inventory{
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
		r.shows("/", "<b>2</b> tables", "ready after 24 s", "7 WALs", "</span>off</span>")
		r.hides("/", "normalizer")
		r.shows("/", "0 of 1 region server up, 1 not answering")
		r.shows("/timeline", "ready after 24 s")
		r.shows("/tables", "orders", "DISABLED", "default")
		r.shows("/replication", "9 s behind")
		for _, page := range []string{"/", "/tables", "/replication"} {
			r.hides(page, `path="`, "out of date")
			sound(t, page, r.page(page))
		}
	})
}
