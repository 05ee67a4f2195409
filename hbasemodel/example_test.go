package hbasemodel_test

import (
	"fmt"
	"log"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// A Model turns znodes into typed views and events. This example supplies the znodes itself. For a running quorum, pass
// the model to Follow of package zksource, or use the Model of a lookout, which also reconnects.
func Example() {
	m1 := payload.ServerName{Host: "m1", Port: 16000, StartCode: 1}
	rs1 := payload.ServerName{Host: "rs1", Port: 16020, StartCode: 2}
	meta := payload.MetaRegionServer{Server: rs1, State: payload.RegionOpen}
	model := hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}})
	for _, z := range []hbasemodel.Znode{
		{Path: "/hbase"},
		{Path: "/hbase/master", Data: payload.Encode("master:16000", payload.Master{Server: m1})},
		{Path: "/hbase/meta-region-server", Data: payload.Encode("master:16000", meta)},
		{Path: "/hbase/rs"},
		{Path: "/hbase/rs/" + rs1.String(), Data: payload.Encode("regionserver:16020", payload.RegionServerInfo{})},
	} {
		model.Put(z)
	}
	model.Ready(1, time.Now())

	cluster, err := model.Snapshot("/hbase") // all views at one moment
	if err != nil {
		log.Fatal(err)
	}
	if active := cluster.Masters.Active; active != nil {
		fmt.Println("master:", active.Server.Address())
	}
	for _, r := range cluster.RegionServers.Rows {
		fmt.Println("region server:", r.Server.Address())
	}
	for _, m := range cluster.Meta.Rows {
		fmt.Println("hbase:meta:", m.State, "on", m.Server.Host)
	}

	model.Delete("/hbase/rs/"+rs1.String(), 2)
	model.Ready(2, time.Now())
	for _, e := range model.Events(0, 10).Events {
		fmt.Println("event:", e.Kind, e.Server.Host)
	}
	// Output:
	// master: m1:16000
	// region server: rs1:16020
	// hbase:meta: OPEN on rs1
	// event: region-server-offline rs1
}
