package dashboard_test

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/dashboard"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// A program serves the dashboard of any ZooKeeper or hquorum below /hq/.
func ExampleHandler() {
	address, stopCluster := startCluster()
	defer stopCluster()
	ctx, stop := context.WithTimeout(context.Background(), time.Minute)
	defer stop()

	l := lookout.New(lookout.Options{Quorum: must(zksource.New(zksource.Options{Servers: []string{address}}))})
	go func() { _ = l.Run(ctx) }() // it reconnects until ctx ends
	mux := http.NewServeMux()
	mux.Handle("/hq/", http.StripPrefix("/hq", dashboard.Handler(l, dashboard.Options{})))
	site := httptest.NewServer(mux) // a real program calls http.ListenAndServe, and adds a login
	defer site.Close()

	page := must(http.Get(site.URL + "/hq/"))
	defer page.Body.Close()
	fmt.Println(page.Status, page.Header.Get("Content-Type"))

	for changes := l.Changes(); ctx.Err() == nil; _ = changes.Next(ctx) {
		if found, err := l.Anomalies("/hbase"); err == nil && !found.Examined.IsZero() {
			fmt.Println(found.Verdict.State)
			break
		}
	}
	// Output:
	// 200 OK text/html; charset=utf-8
	// unchecked
}

// startCluster starts a quorum in this process, and gives it the znodes of a small HBase.
func startCluster() (address string, stop func()) {
	port := must(net.Listen("tcp", "127.0.0.1:0"))
	server := must(shim.New(context.Background(), shim.Config{}, mem.New()))
	go func() { _ = server.Serve(port) }() // it returns when the server is closed
	client, _, err := zk.Connect([]string{port.Addr().String()}, time.Minute, zk.WithLogInfo(false))
	if err != nil {
		log.Fatal(err)
	}
	m1 := payload.ServerName{Host: "127.0.0.1", Port: 16000, StartCode: 1}
	rs1 := payload.ServerName{Host: "127.0.0.1", Port: 16020, StartCode: 2}
	meta := payload.MetaRegionServer{Server: rs1, State: payload.RegionOpen}
	open := zk.WorldACL(zk.PermAll)
	must(client.Create("/hbase", nil, 0, open))
	must(client.Create("/hbase/rs", nil, 0, open))
	for name, data := range map[string][]byte{
		"hbaseid":            payload.Encode("master", payload.ClusterID{ID: "example"}),
		"running":            payload.Encode("master", payload.NewClusterUp(time.Now())),
		"master":             payload.Encode("master", payload.Master{Server: m1}),
		"meta-region-server": payload.Encode("master", meta),
		"rs/" + rs1.String(): payload.Encode("regionserver", payload.RegionServerInfo{}),
	} {
		must(client.Create("/hbase/"+name, data, zk.FlagEphemeral, open))
	}
	return port.Addr().String(), func() {
		client.Close()
		_ = server.Close()
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
