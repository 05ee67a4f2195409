package election_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// A program stands for the office, writes under the fence while it has it, and
// resigns. Its quorum is in the same process here; where an etcd or PD runs,
// backend.External takes the place of backend.Embedded.
func ExampleTerm_Fence() {
	if err := example(context.Background()); err != nil {
		fmt.Println(err)
	}
	// Output:
	// in office: m1.example,16000,1772359200001
	// written in office: true
	// out of office: resigned
	// written out of office: false
}

func example(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "hquorum-example-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	db, err := backend.Embedded(ctx, backend.EmbeddedConfig{Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	store, err := etcd.New(db.Conn, etcd.Options{Prefix: "/hquorum/", ID: "m1"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	server, err := shim.New(ctx, shim.Config{}, store) // Serve would let HBase in
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()

	session, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial})
	if err != nil {
		return err
	}
	defer session.Close()
	candidate, err := election.New(election.Options{
		Client: session, Etcd: db.Client, Prefix: "/hquorum/",
		Server: payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1772359200001},
	})
	if err != nil {
		return err
	}
	defer candidate.Close()

	term, err := candidate.Campaign(ctx) // waits for its turn
	if err != nil {
		return err
	}
	leader, err := candidate.Leader(ctx)
	if err != nil {
		return err
	}
	fmt.Println("in office:", leader.Server)
	fence, err := term.Fence()
	if err != nil {
		return err
	}
	write := func(when string) error {
		answer, err := db.Client.Txn(ctx).If(fence...).Then(clientv3.OpPut("/app/plan", "mine")).Commit()
		if err == nil {
			fmt.Printf("written %s: %v\n", when, answer.Succeeded)
		}
		return err
	}
	if err := write("in office"); err != nil {
		return err
	}
	if err := term.Resign(ctx); err != nil { // or the quorum ends it: <-term.Lost()
		return err
	}
	fmt.Println("out of office:", term.Reason())
	return write("out of office")
}

// Any program may ask who is in office, and follow it.
func ExampleElection_Observe() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	server, err := shim.New(ctx, shim.Config{}, mem.New())
	if err != nil {
		fmt.Println(err)
		return
	}
	defer server.Close()
	session, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial}) // or Servers: "zk1:2181", …
	if err != nil {
		fmt.Println(err)
		return
	}
	defer session.Close()
	observer, err := election.New(election.Options{Client: session, Server: payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer observer.Close()
	err = observer.Observe(ctx, func(l election.Leader) {
		fmt.Println("somebody is in office:", l.Epoch != 0)
		stop()
	})
	fmt.Println(errors.Is(err, context.Canceled))
	// Output:
	// somebody is in office: false
	// true
}
