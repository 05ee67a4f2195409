package election_test

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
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

// startQuorum starts a server on a free port.
func startQuorum(ctx context.Context) (servers []string, stop func()) {
	server, err := shim.New(ctx, shim.Config{}, mem.New())
	port, listenErr := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(err, listenErr); err != nil {
		panic(err)
	}
	go func() { _ = server.Serve(port) }() // it ends with stop
	return []string{port.Addr().String()}, func() { server.Close() }
}
