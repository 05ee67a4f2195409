// Command master is a job of which only one copy works at a time. Start it twice, and kill the one that counts:
//
//	go run ./examples/master -quorum 127.0.0.1:2181
//
// It listens at a port, so hquorum notices its death within a second. On ZooKeeper, that takes up to 10 s.
//
// It campaigns under the znode /example, and so leaves an HBase on the same quorum alone. For a job with a queue and a
// fence, see Run of package hquorum. For a cluster's master, see examples/zetta.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
)

func main() {
	servers := flag.String("quorum", "127.0.0.1:2181", "the quorum's servers, host:port,…")
	parent := flag.String("parent", "/example", "the job's znode")
	flag.Parse()
	signal.Ignore(syscall.SIGPIPE) // whoever reads the log may go
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *servers, *parent); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, servers, parent string) error {
	listener, err := net.Listen("tcp", ":0") // a real job passes the port of its own service
	if err != nil {
		return err
	}
	defer listener.Close()
	port := listener.Addr().(*net.TCPAddr).AddrPort().Port()
	log.Print("waiting to lead, at ", servers)
	return election.Run(ctx, quorum.Options{Servers: []string{servers}}, parent, port, count)
}

// count is the work. Its context ends with the term, or with the program.
func count(ctx context.Context, term *election.Term) error {
	log.Printf("in office, epoch %#x", term.Epoch())
	for n := 1; ; n++ {
		log.Print("step ", n)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			log.Print("out of office: ", context.Cause(ctx))
			return ctx.Err()
		}
	}
}
