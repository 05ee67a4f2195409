package catalog_test

import (
	"context"
	"log"
	"os"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/lookout"
)

// What a table of an HBase looks like, for a program that knows its quorum.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	source, err := zksource.New(zksource.Options{Servers: []string{"zk1:2181", "zk2:2181"}, Roots: []string{"/hbase"}})
	if err != nil {
		log.Fatal(err)
	}
	quorum := lookout.New(lookout.Options{Quorum: source.WithoutQueues(), Parents: []string{"/hbase"}})
	go func() { _ = quorum.Run(ctx) }() // its error is that ctx has ended
	for seen := quorum.Changes(); err == nil && quorum.State().Phase == lookout.Starting; {
		err = seen.Next(ctx) // until the first look; the error is ctx's
	}
	rpc := hbaserpc.NewClient(hbaserpc.Options{})
	defer rpc.Close()
	tables := catalog.New(catalog.Options{Model: quorum.Model(), Away: quorum.Away, RPC: rpc})
	t, err := tables.Table(ctx, payload.TableName{Qualifier: "orders"})
	if err != nil {
		log.Print(err)
		return
	}
	_ = t.Shell(os.Stdout) // create 'orders', {NAME => 'f'}
}
