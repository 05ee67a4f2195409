// Command job runs the manual's example of a leader-elected job as a separate process, which tests can pause and kill.
// It prints "leads" and "stops".
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
)

func main() {
	servers := flag.String("quorum", "", "the quorum's servers")
	parent := flag.String("parent", "", "the job's znode")
	listen := flag.Bool("listen", false, "listen at a port, and name it")
	flag.Parse()
	var port uint16
	if *listen {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			log.Fatal(err)
		}
		defer l.Close()
		port = l.Addr().(*net.TCPAddr).AddrPort().Port()
	}
	fmt.Println(election.Run(context.Background(), quorum.Options{Servers: []string{*servers}}, *parent, port, work))
}

func work(ctx context.Context, _ *election.Term) error {
	fmt.Println("leads")
	<-ctx.Done()
	fmt.Println("stops:", context.Cause(ctx))
	return nil
}
