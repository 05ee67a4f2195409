package locate_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/locate"
)

// A client of any HBase, on hquorum or ZooKeeper, finds a row. It finds it again after a split, without the quorum.
func ExampleNew() {
	t := &exampleT{}
	defer t.end()
	hbase := hbasetest.Start(t, 2)
	hbase.CreateTable("orders", "g")

	locator, err := locate.New(locate.Options{Servers: hbase.Quorum()}) // such as zk1:2181
	if err != nil {
		log.Panic(err)
	}
	defer locator.Close()

	ctx, orders := context.Background(), payload.TableName{Qualifier: "orders"}
	at, err := locator.Locate(ctx, orders, []byte("user42"))
	if err != nil {
		log.Panic(err) // at once, and it names what is unreachable
	}
	// Call at.Server, unless at.Err() says that it is gone, or that the region is not open.
	fmt.Printf("the region starts at %s, and its server is %s\n", at.Start, at.Liveness)

	hbase.DisconnectQuorum()
	hbase.Split("orders", "p")
	// When at.Server has answered that the region is elsewhere (hbaserpc.Elsewhere):
	if at, err = locator.Fresh(ctx, orders, []byte("user42")); err != nil {
		log.Panic(err)
	}
	fmt.Printf("now it starts at %s\n", at.Start)
	// Output:
	// the region starts at g, and its server is live
	// now it starts at p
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
