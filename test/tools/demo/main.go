// Command demo starts hquorum and a real HBase on it, and prints a tour for the user to paste. Until Ctrl-C, it
// restarts whatever the user kills. It takes the usual ports if they are free, and no other demo has them.
//
//	make demo
//	HBASE=2.2.3 make demo
//	make demo-move
//	make demo-three
//	go -C test run ./tools/demo --quorum 127.0.0.1:2181
//
// What is missing is fetched: a JDK and Maven (by apt-get, as root), then HBase's jars.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	once := flag.Bool("once", false, "exit when HBase has served a row, instead of staying until Ctrl-C")
	quorum := flag.String("quorum", "", "host:port of a running hquorum or ZooKeeper to use; default: start hquorum")
	moves := flag.Bool("move", false, "start with a ZooKeeper, and have hquorum take its place under the running HBase")
	three := flag.Bool("three", false, "run a quorum of three members, of which any one may be killed")
	flag.Usage = func() {
		_, _ = fmt.Fprintf(flag.CommandLine.Output(), "usage: [HBASE=2.6.4|2.2.3] %s [--once] [--quorum host:port | --move | --three]\n", os.Args[0])
		flag.PrintDefaults()
	}
	flag.Parse()
	d := &demo{out: os.Stdout, quorum: *quorum, stay: !*once, moves: *moves, three: *three}
	if err := untilInterrupted(d.run); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

func untilInterrupted(run func(context.Context) error) error {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer cancel()
	context.AfterFunc(ctx, cancel) // a second Ctrl-C ends the demo at once, and on Linux its processes with it
	return run(ctx)
}
