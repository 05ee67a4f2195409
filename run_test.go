package hquorum_test

import (
	"context"
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

func TestRunQueuesOnLeasesAndCloseHandsOver(t *testing.T) {
	endpoints := []string{etcdtest.Start(t).Endpoint()}
	o := hquorum.Options{Endpoints: endpoints, Prefix: "/mine/", SessionTimeout: time.Minute}
	observer := start(t, o)
	type leader struct {
		index int
		fence []clientv3.Cmp
	}
	var copies []*hquorum.Quorum
	leaders, results := make(chan leader, 3), make(chan error, 3)
	for i := range 3 {
		q := start(t, o)
		copies = append(copies, q)
		go func() {
			results <- q.Run(t.Context(), "/my-job", func(ctx context.Context, term *election.Term) error {
				fence, err := term.Fence()
				leaders <- leader{i, fence}
				<-ctx.Done()
				return errors.Join(err, ctx.Err())
			})
		}()
		poll.Until(t, time.Minute, "the copy to lead or to queue", func() bool {
			queue := must[*clientv3.GetResponse](t)(q.Etcd().Get(t.Context(), "/mine/e/my-job/", clientv3.WithPrefix()))
			return len(leaders) == 1 && len(queue.Kvs) == i && (i == 0 || queue.Kvs[0].Lease != 0)
		})
	}
	writes := func(l leader) bool {
		return must[*clientv3.TxnResponse](t)(observer.Etcd().Txn(t.Context()).If(l.fence...).Commit()).Succeeded
	}
	for i, q := range copies {
		l := <-leaders
		if l.index != i || !writes(l) {
			t.Fatalf("copy %d leads, and may write: %v; want copy %d, and true", l.index, writes(l), i)
		}
		is(t, q.Close(), nil)
		is(t, <-results, hquorum.ErrClosed)
		if writes(l) {
			t.Errorf("copy %d may write after Close; want its fence to fail", i)
		}
		is(t, q.Run(t.Context(), "/my-job", nil), hquorum.ErrClosed)
	}
}

func TestRunReturnsTheResultOrTheCallersError(t *testing.T) {
	q, full := start(t, hquorum.Options{}), errors.New("disk full")
	is(t, q.Run(t.Context(), "/my-job", func(context.Context, *election.Term) error { return full }), full)
	is(t, q.Run(t.Context(), "", nil), election.ErrOptions)
	ctx, cancel := context.WithCancel(t.Context())
	is(t, q.Run(ctx, "/my-job", func(ctx context.Context, _ *election.Term) error {
		cancel()
		return ctx.Err()
	}), context.Canceled)
}
