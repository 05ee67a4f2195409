// Command record writes what real HBase clusters keep in their quorum to
// hbasemodel/payload/testdata/<version>.txt, which tests decode. For each version it starts Apache ZooKeeper, or
// hquorum, one master and one region server from their Maven jars, gives them a little life (java/Life.java), and
// writes down every znode.
//
// Hosts are localhost. Ports, start codes, sessions, times and the cluster's id are those of the recording that is
// there already, so that a new one differs only where HBase does; without one they are as they were.
//
//	go -C test run ./tools/record --out ../hbasemodel/payload/testdata [--quorum zookeeper|hquorum] [version...]
//
// A JDK 17 and Maven are needed. A version takes about a minute, and its jars come from Maven the first time.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

var versions = []peer.HBaseVersion{peer.HBase17, peer.HBase22, peer.HBase24, peer.HBase26, peer.HBase30}

func main() {
	out := flag.String("out", "hbasemodel/payload/testdata", "the directory of the recordings")
	kind := flag.String("quorum", string(peer.KindZooKeeper), "what HBase runs on: zookeeper or hquorum")
	flag.Parse()
	wanted := versions
	if flag.NArg() > 0 {
		wanted = nil
		for _, v := range flag.Args() {
			wanted = append(wanted, peer.HBaseVersion(v))
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := record(ctx, wanted, peer.QuorumKind(*kind), *out); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(1)
	}
}

// record goes on with the next version after one that failed.
func record(ctx context.Context, wanted []peer.HBaseVersion, kind peer.QuorumKind, out string) error {
	// HBase writes a date as Java prints it.
	if err := os.Setenv("TZ", "UTC"); err != nil {
		return err
	}
	var problems []error
	for _, v := range wanted {
		if ctx.Err() != nil {
			return errors.Join(append(problems, ctx.Err())...)
		}
		begun := time.Now()
		l := &life{version: v, kind: kind, say: func(line string) {
			fmt.Printf("%s %6.1f s  %s\n", v, time.Since(begun).Seconds(), line)
		}}
		nodes, err := l.live(ctx)
		if err == nil {
			err = write(out, v, nodes)
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("HBase %s: %w", v, err))
			continue
		}
		l.say(fmt.Sprintf("%d znodes", len(nodes)))
	}
	return errors.Join(problems...)
}
