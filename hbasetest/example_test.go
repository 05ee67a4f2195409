package hbasetest_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/locate"
)

// A locator follows a split, and the crash of a region's server.
func Example() {
	t := &exampleT{} // a test has its *testing.T
	defer t.end()

	hbase := hbasetest.Start(t, 3)
	hbase.CreateTable("orders", "g", "p")
	locator, err := locate.New(locate.Options{Servers: hbase.Quorum()})
	if err != nil {
		log.Panic(err)
	}
	defer locator.Close()
	show := func() {
		at, err := locator.Fresh(context.Background(), payload.TableName{Qualifier: "orders"}, []byte("m"))
		if err != nil {
			log.Panic(err)
		}
		fmt.Printf("from %s to %s, on one of %d live servers: %v\n", at.Start, at.End, len(hbase.RegionServers()),
			slices.Contains(hbase.RegionServers(), at.Server))
	}
	show()
	hbase.Split("orders", "k")
	show()
	hbase.Crash(hbase.ServerOf("orders", "m"))
	show()
	// Output:
	// from g to p, on one of 3 live servers: true
	// from k to p, on one of 3 live servers: true
	// from k to p, on one of 2 live servers: true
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
