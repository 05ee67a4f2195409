// Command master is a master in Go: it stands for the office of a cluster's
// active master, next to Java masters or alone, works while it is in office,
// stops when it is not any more, and stands again.
//
//	go run ./examples/master                                     # alone, with an etcd of its own
//	go run ./examples/master -etcd host1:2379,host2:2379         # an etcd or PD that hquorums serve HBase from
//	go run ./examples/master -quorum host1:2181,host2:2181       # any ZooKeeper: no queue and no fence
//
// Its work is one write a second under the fence: a counter in etcd. Start two of
// them on one etcd (-port tells them apart), stop one with SIGSTOP, and continue it
// when the other has taken over: its next write is refused.
//
// It campaigns under the znode /example, and so leaves an HBase on the same quorum alone.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
)

type options struct {
	etcd, quorum, data, prefix, parent, host string
	port                                     uint
	timeout                                  time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.etcd, "etcd", "", "endpoints of an etcd or PD, host:port,…")
	flag.StringVar(&o.quorum, "quorum", "", "a quorum that speaks ZooKeeper's protocol, host:port,…")
	flag.StringVar(&o.data, "data", "master-data", "directory of the etcd that is started if neither is given")
	flag.StringVar(&o.prefix, "prefix", "/hquorum/", "hquorum's prefix in etcd")
	flag.StringVar(&o.parent, "parent", "/example", "the parent znode; with /hbase, this program joins that HBase")
	flag.StringVar(&o.host, "host", "localhost", "the master's host, as others know it")
	flag.UintVar(&o.port, "port", 16000, "the master's port")
	flag.DurationVar(&o.timeout, "timeout", 10*time.Second, "session timeout: how long after a crash another takes over")
	flag.Parse()
	signal.Ignore(syscall.SIGPIPE) // whoever reads the log may go
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o options) (err error) {
	if o.quorum != "" {
		return stand(ctx, o, quorum.Options{Servers: strings.Split(o.quorum, ",")}, nil)
	}
	// A server of the protocol in this process, which nothing listens for.
	where := hquorum.Options{Dir: o.data, Prefix: o.prefix, Parent: o.parent}
	if o.etcd != "" {
		where.Dir, where.Endpoints = "", strings.Split(o.etcd, ",")
	}
	q, err := hquorum.Open(ctx, where)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, q.Close()) }()
	return stand(ctx, o, quorum.Options{Dial: q.Server().Dial}, q.Etcd())
}

// stand stands again and again. A session that has ended needs another one.
func stand(ctx context.Context, o options, q quorum.Options, db *clientv3.Client) error {
	q.Timeout = o.timeout
	me, err := payload.ParseServerName(fmt.Sprintf("%s,%d,%d", o.host, o.port, time.Now().UnixMilli()))
	if err != nil {
		return err
	}
	for {
		log.Print("looking for the quorum")
		session, err := quorum.Connect(ctx, q)
		if err != nil {
			return err
		}
		candidate, err := election.New(election.Options{Client: session, Server: me, Parent: o.parent, Etcd: db, Prefix: o.prefix})
		for err == nil {
			log.Print("waiting for the office, as ", me)
			var term *election.Term
			if term, err = candidate.Campaign(ctx); err == nil {
				log.Printf("in office, epoch %#x", term.Epoch())
				work(ctx, term, db)
				err = term.Resign(ctx) // in any case: work has ended
				log.Print("out of office: ", term.Reason())
			}
		}
		if candidate != nil {
			candidate.Close()
		}
		session.Close()
		if ctx.Err() != nil || !errors.Is(err, election.ErrSession) {
			return err
		}
	}
}

// work is what the master does. It ends with the term, or with the program.
func work(ctx context.Context, term *election.Term, db *clientv3.Client) {
	office, leave := context.WithCancel(term.Context())
	defer leave()
	defer context.AfterFunc(ctx, leave)()
	fence, err := term.Fence()
	for n := 1; ; n++ {
		if err == nil { // over ZooKeeper there is no fence: Lost is all there is
			count := clientv3.OpPut("/example/counter", fmt.Sprintf("%d in epoch %#x", n, term.Epoch()))
			resp, err := db.Txn(office).If(fence...).Then(count).Commit()
			log.Printf("write %d: landed %v; sure of the office for %v", n, err == nil && resp.Succeeded, time.Until(term.Deadline()).Round(time.Millisecond))
		}
		select {
		case <-time.After(time.Second):
		case <-office.Done():
			return
		}
	}
}
