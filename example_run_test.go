package hquorum_test

import (
	"context"
	"fmt"
	"log"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
)

// Several machines run this program, each with the Endpoints of one etcd in place of Dir. One of them does the job. If
// it is paused and replaced, the fence stops its writes.
func ExampleQuorum_Run() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "hquorum-example-")
	if err != nil {
		log.Panic(err)
	}
	defer os.RemoveAll(dir)
	q, err := hquorum.Open(ctx, hquorum.Options{Dir: dir})
	if err != nil {
		log.Panic(err)
	}
	defer q.Close()

	err = q.Run(ctx, "/my-job", func(ctx context.Context, term *election.Term) error {
		fence, err := term.Fence()
		if err != nil {
			return err
		}
		answer, err := q.Etcd().Txn(ctx).If(fence...).Then(clientv3.OpPut("/app/plan", "mine")).Commit()
		if err != nil {
			return err
		}
		fmt.Println("written:", answer.Succeeded)
		return nil
	})
	fmt.Println("result:", err)
	// Output:
	// written: true
	// result: <nil>
}
