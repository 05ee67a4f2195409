package election_test

import (
	"context"
	"fmt"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
)

// Several machines run this program, and one of them does the job.
func ExampleRun() {
	ctx := context.Background()
	servers, stop := startQuorum(ctx) // in your program: []string{"zk1:2181", "zk2:2181", "zk3:2181"}
	defer stop()

	err := election.Run(ctx, quorum.Options{Servers: servers}, "/my-job", 0,
		func(ctx context.Context, _ *election.Term) error {
			for step := 0; step < 2 && ctx.Err() == nil; step++ {
				fmt.Println("step", step)
			}
			return ctx.Err()
		})
	fmt.Println("result:", err)
	// Output:
	// step 0
	// step 1
	// result: <nil>
}
