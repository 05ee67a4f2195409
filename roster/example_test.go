package roster_test

import (
	"context"
	"fmt"
	"log"
	"net"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/roster"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// A program follows a cluster, in which a second region server starts. Then the quorum stops.
func Example() {
	cluster := startCluster()
	defer cluster.close()

	for now, away := range roster.Follow(context.Background(), roster.Options{Servers: []string{cluster.address}}) {
		if away != nil {
			fmt.Println("the quorum is away") // a real program continues: Follow reconnects
			break
		}
		fmt.Println(now.Master, now.RegionServers)
		cluster.next()
	}
	// Output:
	// m1,16000,1 [rs1,16020,1]
	// m1,16000,1 [rs1,16020,1 rs2,16020,1]
	// the quorum is away
}

// cluster is a quorum in this process, with a master and region servers.
type cluster struct {
	address string
	server  *shim.Server
	session *quorum.Session
	master  *election.Election
	servers []*liveness.Registration
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func startCluster() *cluster {
	ctx, port := context.Background(), must(net.Listen("tcp", "127.0.0.1:0"))
	c := &cluster{address: port.Addr().String(), server: must(shim.New(ctx, shim.Config{}, mem.New()))}
	go func() { _ = c.server.Serve(port) }() // it returns when the server is closed
	c.session = must(quorum.Connect(ctx, quorum.Options{Dial: c.server.Dial}))
	name := payload.ServerName{Host: "m1", Port: 16000, StartCode: 1}
	c.master = must(election.New(election.Options{Client: c.session, Server: name}))
	must(c.master.Campaign(ctx))
	c.next()
	return c
}

// next starts a region server or, if there are two, stops the quorum.
func (c *cluster) next() {
	if len(c.servers) == 2 {
		_ = c.server.Close()
		return
	}
	name := payload.ServerName{Host: fmt.Sprint("rs", len(c.servers)+1), Port: 16020, StartCode: 1}
	c.servers = append(c.servers, must(liveness.Register(context.Background(), c.session,
		liveness.Options{Server: name})))
}

func (c *cluster) close() {
	c.session.Close()
	c.master.Close()
	_ = c.server.Close()
}
