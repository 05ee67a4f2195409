package locate_test

import (
	"context"
	"fmt"
	"log"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/locate"
)

// A client of any HBase, on hquorum or ZooKeeper, that is no server of the quorum.
func ExampleNew() {
	locator, err := locate.New(locate.Options{Servers: []string{"zk1:2181", "zk2:2181"}})
	if err != nil {
		log.Fatal(err)
	}
	defer locator.Close()

	ctx, orders := context.Background(), payload.TableName{Qualifier: "orders"}
	at, err := locator.Locate(ctx, orders, []byte("user42"))
	if err != nil {
		log.Fatal(err) // at once, and it names what is unreachable
	}
	fmt.Println(at.Encoded, "on", at.Server.Address(), at.Liveness)
	if at.Err() != nil {
		// Its server is gone, or it is not open: do not call it, look again in a moment.
		return
	}
	// When a call to at.Server was answered that the region is elsewhere (hbaserpc.Elsewhere):
	if at, err = locator.Fresh(ctx, orders, []byte("user42")); err == nil {
		fmt.Println("now on", at.Server.Address())
	}
}
