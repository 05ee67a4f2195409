package monitor

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

var errBroken = errors.New("connection refused")

var (
	master = payload.ServerName{Host: "10.0.0.101", Port: 16000, StartCode: 1000}
	server = payload.ServerName{Host: "10.0.0.1", Port: 16020, StartCode: 1000}
)

// quiet is a quorum without any znode.
func quiet() *sourcetest.Quorum {
	q := sourcetest.NewQuorum(time.Now)
	q.SetAbout(hbasemodel.About{Kind: "hquorum", Version: "x", KeepsDepartures: true})
	q.SetWatches(hbasemodel.Watches{Total: 7})
	return q
}

// cluster makes a healthy one.
func cluster(q *sourcetest.Quorum) {
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
	q.Write("/hbase/running", payload.NewClusterUp(time.Now()), 0)
	q.Write("/hbase/master", payload.Master{Server: master}, 101)
	info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "2.5.13"}}
	q.Put("/hbase/rs/"+server.String(), payload.Encode("regionserver:16020", info), 1)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: server, State: payload.RegionOpen}, 0)
	q.Meet(
		hbasemodel.Session{ID: 1, Address: "10.0.0.1:9", Connected: true, TimeoutMs: 90_000},
		hbasemodel.Session{ID: 101, Address: "10.0.0.101:9", Connected: true, TimeoutMs: 90_000},
	)
}
