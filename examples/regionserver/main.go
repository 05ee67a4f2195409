// Command regionserver registers as a region server, stops when its registration is lost, and reports the servers
// that come and go. Start it twice, with different ports, and stop or kill one:
//
//	go run ./examples/regionserver -quorum 127.0.0.1:2181 -port 16020
//	go run ./examples/regionserver -quorum 127.0.0.1:2181 -port 16021
//
// The client port is all that it needs to learn why a server left. On ZooKeeper, it says that the cause is unknown.
// It can also run hquorum in its own process, on an etcd or PD:
//
//	go run ./examples/regionserver -etcd 127.0.0.1:2379
//
// It serves no regions. So it registers under the znode /example, and leaves an HBase on the same quorum alone.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

type options struct {
	quorum, etcd, prefix, parent, host string
	port, infoPort                     uint
	timeout                            time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.quorum, "quorum", "127.0.0.1:2181", "host:port of the quorum's servers, separated by commas")
	flag.StringVar(&o.etcd, "etcd", "", "instead: host:port of the etcd or PD that hquorum keeps its state in")
	flag.StringVar(&o.prefix, "prefix", "/hquorum/", "with -etcd: hquorum's prefix")
	flag.StringVar(&o.parent, "parent", "/example", "the parent znode; with /hbase, this program joins that HBase")
	flag.StringVar(&o.host, "host", "localhost", "this server's host name")
	flag.UintVar(&o.port, "port", 16020, "its RPC port")
	flag.UintVar(&o.infoPort, "info-port", 16030, "the port of its web UI")
	flag.DurationVar(&o.timeout, "timeout", 30*time.Second, "the session timeout to ask for")
	flag.Parse()
	signal.Ignore(syscall.SIGPIPE) // whoever reads the log may go
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

var errLost = errors.New("the registration is lost")

func run(ctx context.Context, o options, out io.Writer) (err error) {
	place, err := locate(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, place.close()) }()
	say(out, "looking for the quorum")
	session, err := quorum.Connect(ctx, place.quorum)
	if err != nil {
		return err
	}
	defer session.Close()

	server, err := payload.ParseServerName(fmt.Sprintf("%s,%d,%d", o.host, o.port, time.Now().UnixMilli()))
	if err != nil {
		return err
	}
	me, err := liveness.Register(ctx, session, liveness.Options{
		Parent: o.parent, Server: server, Info: payload.RegionServerInfo{InfoPort: int32(o.infoPort)},
	})
	if err != nil {
		return err
	}
	defer func() { // if the quorum is in reach, the others see an orderly exit
		goodbye, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		err = errors.Join(err, me.Close(goodbye))
	}()
	say(out, "registered %s", me.Path())

	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others := liveness.WatchSource(place.source, liveness.WatchOptions{Parent: o.parent})
	defer others.Close()
	watching.Go(func() { watch(ctx, others, out) })

	for {
		select {
		case <-ctx.Done():
			return nil
		case s := <-me.Changes():
			say(out, "%s: %v left", s.Phase, s.Left().Round(time.Millisecond))
			if s.Phase == liveness.Lost {
				// A real server closes its regions within s.Left, and exits: the master will reassign them.
				return fmt.Errorf("%w: %s", errLost, s.Explanation)
			}
		}
	}
}

// watch prints what happens to all servers, including this one.
func watch(ctx context.Context, w *liveness.Watcher, out io.Writer) {
	for {
		e, err := w.Next(ctx)
		if err != nil {
			return
		}
		say(out, "%s", e)
		if stall, ok := e.(liveness.BackendStall); ok {
			say(out, "%d servers left at once: check the quorum before you recover them", len(stall.Servers))
		}
	}
}

var saying sync.Mutex

func say(out io.Writer, format string, args ...any) {
	saying.Lock()
	defer saying.Unlock()
	_, _ = fmt.Fprintf(out, strings.TrimSpace(format)+"\n", args...)
}
