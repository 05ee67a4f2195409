// Command holder is a candidate in a process of its own, to be stopped and killed.
// It prints what happens to it, a line each: waiting, office EPOCH, landed N,
// refused N, lost REASON.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
)

func main() {
	servers := flag.String("quorum", "", "the quorum's servers")
	etcd := flag.String("etcd", "", "the quorum's etcd")
	port := flag.Uint("port", 17000, "the candidate's port")
	timeout := flag.Duration("timeout", 5*time.Second, "session timeout")
	flag.Parse()
	fmt.Fprintln(os.Stderr, run(*servers, *etcd, uint16(*port), *timeout)) // it goes on until it is killed
	os.Exit(1)
}

func run(servers, etcd string, port uint16, timeout time.Duration) error {
	ctx := context.Background()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{etcd}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	session, err := quorum.Connect(ctx, quorum.Options{Servers: strings.Split(servers, ","), Timeout: timeout})
	if err != nil {
		return err
	}
	e, err := election.New(election.Options{
		Client: session, Etcd: client, Parent: "/hbase",
		Server: payload.ServerName{Host: "holder", Port: port, StartCode: time.Now().UnixMilli()},
	})
	if err != nil {
		return err
	}
	fmt.Println("waiting")
	term, err := e.Campaign(ctx)
	if err != nil {
		return err
	}
	fmt.Println("office", term.Epoch())
	fence, err := term.Fence()
	if err != nil {
		return err
	}
	// It writes on, whatever happens: the fence has to stop it.
	lost := term.Lost()
	for n := 0; ; n++ {
		key := fmt.Sprintf("/interop-app/%d/holder-%d", term.Epoch(), n)
		resp, err := client.Txn(ctx).If(fence...).Then(clientv3.OpPut(key, "holder")).Commit()
		switch {
		case err != nil:
			fmt.Println("failed", n, err)
		case resp.Succeeded:
			fmt.Println("landed", n)
		default:
			fmt.Println("refused", n)
		}
		select {
		case <-lost:
			fmt.Println("lost", term.Reason())
			lost = nil
		case <-time.After(50 * time.Millisecond):
		}
	}
}
