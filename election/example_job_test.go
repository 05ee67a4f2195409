package election_test

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
)

// Several machines run this program, and one of them does the job.
func Example() {
	ctx := context.Background()
	servers, stop := startQuorum(ctx) // in your program: []string{"zk1:2181", "zk2:2181", "zk3:2181"}
	defer stop()

	session, err := quorum.Connect(ctx, quorum.Options{Servers: servers})
	if err != nil {
		panic(err)
	}
	defer session.Close()
	me := payload.ServerName{Host: "worker1.example", Port: 9000, StartCode: time.Now().UnixMilli()}
	candidate, err := election.New(election.Options{Client: session, Parent: "/my-job", Server: me})
	if err != nil {
		panic(err)
	}
	defer candidate.Close()

	term, err := candidate.Campaign(ctx) // waits until this program leads
	if err != nil {
		panic(err)
	}
	for step := range 2 {
		select {
		case <-term.Lost():
			fmt.Println("stopping:", term.Reason())
			return
		default:
			fmt.Println("step", step)
		}
	}
	// Output:
	// step 0
	// step 1
}
