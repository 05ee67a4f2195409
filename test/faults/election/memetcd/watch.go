package memetcd

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// watcher is a clientv3.Watcher. Its watches never break: etcd's client resumes
// them by itself.
type watcher struct {
	etcd *Etcd
	hook memstore.Hook
}

// Watch implements clientv3.Watcher.
func (w *watcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	op := clientv3.OpGet(key, opts...)
	out := make(chan clientv3.WatchResponse)
	next := op.Rev()
	if next == 0 {
		next = w.etcd.Rev() + 1
	}
	w.etcd.running.Go(func() {
		defer close(out)
		w.run(ctx, op, next, out)
	})
	return out
}

func (w *watcher) run(ctx context.Context, op clientv3.Op, next int64, out chan<- clientv3.WatchResponse) {
	send := func(r clientv3.WatchResponse) bool {
		if w.hook != nil {
			call := memstore.Call{Method: memstore.Emit, Rev: store.Revision(r.Header.GetRevision())}
			select {
			case <-time.After(w.hook(call).Before):
			case <-ctx.Done():
				return false
			}
		}
		select {
		case out <- r:
			return true
		case <-ctx.Done():
			return false
		}
	}
	for {
		e := w.etcd
		e.mu.Lock()
		grown, compacted := e.grown, e.compacted
		var due []Revision
		for i := len(e.history) - 1; i >= 0 && e.history[i].Rev >= next; i-- {
			due = append([]Revision{e.history[i]}, due...)
		}
		e.mu.Unlock()
		if next <= compacted {
			send(clientv3.WatchResponse{Canceled: true, CompactRevision: compacted + 1})
			return
		}
		for _, r := range due {
			next = r.Rev + 1
			var events []*clientv3.Event
			for _, event := range r.Events {
				if in(string(event.Kv.Key), op.KeyBytes(), op.RangeBytes()) {
					events = append(events, (*clientv3.Event)(event))
				}
			}
			if events != nil && !send(clientv3.WatchResponse{Header: &pb.ResponseHeader{Revision: r.Rev}, Events: events}) {
				return
			}
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return
		}
	}
}

// RequestProgress implements clientv3.Watcher.
func (*watcher) RequestProgress(context.Context) error { return errUnsupported }

// Close implements clientv3.Watcher. Watches end with their contexts.
func (*watcher) Close() error { return nil }
