package lookout_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/lookout"
)

// A program follows a cluster, in which a region server crashes while the quorum is away.
func Example() {
	t := &exampleT{}
	defer t.end()
	hbase := hbasetest.Start(t, 2)

	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	source, err := zksource.New(zksource.Options{Servers: hbase.Quorum()}) // such as zk1:2181
	if err != nil {
		log.Panic(err)
	}
	l := lookout.New(lookout.Options{Quorum: source})
	changes, events := l.Changes(), l.Model().Subscribe(l.Model().LastEvent())
	go func() { _ = l.Run(ctx) }() // until ctx ends
	for l.State().Phase == lookout.Starting && err == nil {
		err = changes.Next(ctx)
	}

	reconnect := hbase.DisconnectQuorum()
	hbase.Crash(hbase.RegionServers()[1])
	for batch := (hbasemodel.Batch{}); err == nil; batch, err = events.Next(ctx) {
		for _, e := range batch.Events {
			switch {
			case e.Kind == hbasemodel.ViewLost:
				fmt.Println("blind")
				reconnect()
			case e.Failed() && !e.Job:
				fmt.Println(e.Kind, e.Cause.Words(e.Crashed), "late:", e.Late)
			case e.Kind == hbasemodel.ViewRestored:
				fmt.Println("up to date")
				return
			}
		}
	}
	// Output:
	// blind
	// region-server-offline crashed late: true
	// up to date
}

// exampleT stands in for testing.T, which an example lacks.
type exampleT struct{ cleanups []func() }

func (*exampleT) Helper()                           {}
func (*exampleT) Fatalf(format string, args ...any) { log.Panicf(format, args...) }
func (t *exampleT) Cleanup(f func())                { t.cleanups = append(t.cleanups, f) }

func (t *exampleT) end() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
}
