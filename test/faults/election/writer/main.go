// Command writer is a job that writes once when it leads, and again at each SIGUSR1, without asking whether it still
// leads. With -etcd it writes there, under the fence. Otherwise it sends its epoch to -store.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
)

func main() {
	etcd := flag.String("etcd", "", "the endpoint of the quorum's etcd")
	servers := flag.String("quorum", "", "the quorum's servers")
	store := flag.String("store", "", "the URL of a store that refuses lower epochs")
	flag.Parse()
	ctx := context.Background()
	if *etcd == "" {
		write := func(t *election.Term) bool {
			answer := must(http.Post(*store, "text/plain", strings.NewReader(fmt.Sprint(t.Epoch()))))
			defer answer.Body.Close()
			return answer.StatusCode == http.StatusOK
		}
		log.Fatal(election.Run(ctx, quorum.Options{Servers: []string{*servers}}, "/my-job", 0, work(write)))
	}
	q := must(hquorum.Open(ctx, hquorum.Options{Endpoints: []string{*etcd}}))
	log.Fatal(q.Run(ctx, "/my-job", work(func(t *election.Term) bool {
		return must(q.Etcd().Txn(ctx).If(must(t.Fence())...).Then(clientv3.OpPut("/app/plan", "")).Commit()).Succeeded
	})))
}

func work(write func(*election.Term) (landed bool)) func(context.Context, *election.Term) error {
	again := make(chan os.Signal, 1)
	signal.Notify(again, syscall.SIGUSR1)
	return func(_ context.Context, t *election.Term) error {
		for n := 1; ; n++ {
			fmt.Println("write", n, "landed:", write(t))
			<-again
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
