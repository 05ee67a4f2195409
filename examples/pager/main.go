// Command pager follows an HBase's active master, live region servers and tables, and pages when a server fails:
//
//	go run ./examples/pager -quorum 127.0.0.1:2181
//
// It pages with the cause for a crash, a hang or an abort, and when it cannot see the cluster. It does not page for a
// planned stop, or for a job. A hang counts when the server's session expires. ZooKeeper reports no causes, so there
// every departure pages.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/lookout"
)

func main() {
	servers := flag.String("quorum", "127.0.0.1:2181", "the quorum's servers, host:port,…")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if err := run(ctx, []string{*servers}, log.Printf); ctx.Err() == nil {
		log.Fatal(err)
	}
	stop()
}

// run follows all clusters of the quorum until ctx ends. A real pager would send the lines with PAGE to a person.
func run(ctx context.Context, servers []string, printf func(string, ...any)) error {
	source, err := zksource.New(zksource.Options{Servers: servers})
	if err != nil {
		return err
	}
	l := lookout.New(lookout.Options{Quorum: source.WithoutQueues()})
	changes, events := l.Changes(), l.Model().Subscribe(l.Model().LastEvent())
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { _ = l.Run(ctx) }) // it returns when ctx ends
	for l.State().Phase == lookout.Starting && err == nil {
		err = changes.Next(ctx)
	}

	shown := map[string]string{} // by cluster
	for batch := (hbasemodel.Batch{}); err == nil; batch, err = events.Next(ctx) {
		if batch.Missed {
			printf("PAGE the pager fell behind, and has missed events")
		}
		for _, e := range batch.Events {
			switch {
			case e.Kind == hbasemodel.ViewLost:
				printf("PAGE the pager is blind: %s", e.Note)
			case e.Kind == hbasemodel.ViewRestored:
				printf("the pager can see again")
			case e.Failed() && !e.Job:
				printf("PAGE %s: %s %s", e.Cluster, e.Server.Address(), e.Note)
			}
		}
		for _, c := range hbasemodel.WithoutJobs(l.Model().Clusters()) {
			now, err := l.Model().Snapshot(c.Parent)
			if err != nil { // the cluster has just been removed
				continue
			}
			if text := describe(now); text != shown[c.Parent] {
				shown[c.Parent] = text
				printf("%s: %s", c.Parent, text)
			}
		}
	}
	return err
}

func describe(now *hbasemodel.Snapshot) string {
	master := "none"
	if m := now.Masters.Active; m != nil {
		master = m.Server.Address()
	}
	var servers, tables []string
	for _, s := range now.RegionServers.Rows {
		servers = append(servers, s.Server.Address())
	}
	for _, t := range now.Tables.Rows {
		tables = append(tables, t.Name+"="+t.State.String())
	}
	return fmt.Sprintf("master %s, %d region servers %v, tables %v", master, len(servers), servers, tables)
}
