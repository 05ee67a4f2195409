package memetcd

import (
	"context"
	"errors"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// Revision is all that one revision changed.
type Revision struct {
	Rev    int64
	Events []*mvccpb.Event
}

// Etcd is a memstore.Server as etcd.
type Etcd struct {
	server  *memstore.Server
	store   *memstore.Store // that follow watches
	cancel  context.CancelFunc
	running sync.WaitGroup
	granted atomic.Int64 // the id of the last lease

	mu        sync.Mutex
	rev       int64
	compacted int64
	items     map[string]*mvccpb.KeyValue
	history   []Revision
	grown     chan struct{} // closed, and made anew, by every change
}

// New follows server, which must be new.
func New(server *memstore.Server) *Etcd {
	e := &Etcd{server: server, store: server.Open("", nil), rev: 1, items: map[string]*mvccpb.KeyValue{}, grown: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.Background())
	e.cancel = cancel
	e.running.Go(func() { e.follow(ctx) })
	return e
}

// Close ends all that was started, and waits for it. The clients' contexts must
// have ended.
func (e *Etcd) Close() {
	e.cancel()
	e.running.Wait()
}

func (e *Etcd) follow(ctx context.Context) {
	for ctx.Err() == nil {
		_ = e.store.Watch(ctx, store.Revision(e.Rev()+1), func(c store.Change) error {
			e.take(c)
			return nil
		})
		select {
		case <-time.After(time.Millisecond): // the stream broke
		case <-ctx.Done():
		}
	}
}

// Rev is the last revision that was seen.
func (e *Etcd) Rev() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.rev
}

// Follow tells every revision from the first on, until ctx ends.
func (e *Etcd) Follow(ctx context.Context, tell func(Revision)) error {
	for i := 0; ; {
		e.mu.Lock()
		due, grown := e.history[i:], e.grown
		e.mu.Unlock()
		for _, r := range due {
			tell(r)
		}
		i += len(due)
		select {
		case <-grown:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Compact forgets what is up to rev, and no more than was seen.
func (e *Etcd) Compact(rev int64) {
	e.mu.Lock()
	rev = min(rev, e.rev)
	e.compacted = max(e.compacted, rev)
	e.mu.Unlock()
	e.server.Compact(store.Revision(rev))
}

func (e *Etcd) take(c store.Change) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := Revision{Rev: int64(c.Revision)}
	for _, event := range c.Events {
		key := string(event.Key)
		was := e.items[key]
		if event.Delete {
			delete(e.items, key)
			r.Events = append(r.Events, &mvccpb.Event{Type: mvccpb.DELETE, Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: r.Rev}})
			continue
		}
		kv := &mvccpb.KeyValue{Key: []byte(key), Value: event.Value, CreateRevision: r.Rev, ModRevision: r.Rev, Version: 1, Lease: int64(event.Lease)}
		if was != nil {
			kv.CreateRevision, kv.Version = was.CreateRevision, was.Version+1
		}
		e.items[key] = kv
		r.Events = append(r.Events, &mvccpb.Event{Type: mvccpb.PUT, Kv: kv})
	}
	e.rev = max(e.rev, r.Rev)
	if len(r.Events) > 0 {
		e.history = append(e.history, r)
	}
	close(e.grown)
	e.grown = make(chan struct{})
}

// await returns when rev was seen.
func (e *Etcd) await(ctx context.Context, rev int64) error {
	if _, err := e.store.Sync(ctx); err != nil { // revisions of other tenants are silent else
		return err
	}
	for {
		e.mu.Lock()
		seen, grown := e.rev >= rev, e.grown
		e.mu.Unlock()
		if seen {
			return nil
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Client is a client of the Etcd whose calls end as hook says; a watch asks it
// about each delivery, as mem.Emit. It lives as long as ctx.
func (e *Etcd) Client(ctx context.Context, hook memstore.Hook) *clientv3.Client {
	st := e.server.Open("", hook)
	c := clientv3.NewCtxClient(ctx)
	c.KV = clientv3.NewKVFromKVClient(&kv{etcd: e, store: st}, nil)
	c.Watcher = &watcher{etcd: e, hook: hook}
	c.Lease = &lease{etcd: e, store: st}
	return c
}

// failed is what etcd's client makes of a Store's error.
func failed(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, store.ErrLeaseGone):
		return errLeaseNotFound
	default:
		return status.Error(codes.Unavailable, err.Error())
	}
}

// found is what a read finds in the items, sorted and limited.
func found(items map[string]*mvccpb.KeyValue, r *pb.RangeRequest) []*mvccpb.KeyValue {
	var out []*mvccpb.KeyValue
	for key, kv := range items {
		if in(key, r.Key, r.RangeEnd) && (r.MaxCreateRevision == 0 || kv.CreateRevision <= r.MaxCreateRevision) {
			out = append(out, kv)
		}
	}
	by := func(kv *mvccpb.KeyValue) int64 {
		switch r.SortTarget {
		case pb.RangeRequest_CREATE:
			return kv.CreateRevision
		case pb.RangeRequest_MOD:
			return kv.ModRevision
		default:
			return 0
		}
	}
	sort.Slice(out, func(i, j int) bool {
		a, b := out[i], out[j]
		if by(a) != by(b) {
			return (by(a) < by(b)) != (r.SortOrder == pb.RangeRequest_DESCEND)
		}
		return string(a.Key) < string(b.Key)
	})
	if r.Limit > 0 && len(out) > int(r.Limit) {
		out = out[:r.Limit]
	}
	return out
}

func in(key string, from, end []byte) bool {
	if len(end) == 0 {
		return key == string(from)
	}
	return key >= string(from) && key < string(end)
}
