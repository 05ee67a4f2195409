package sim

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/shim/store"
)

// recorder is a recorded.Recorder that also records the store's changes.
type recorder struct {
	*recorded.Recorder

	mu   sync.Mutex
	from store.Revision // the next revision to ask the store for
}

// recordPartition records that the servers cannot reach each other for d.
func (r *recorder) recordPartition(d time.Duration) {
	r.Note("servers do not hear each other for " + d.String())
	r.Do(func(_ judge.Seq, at time.Duration) {
		r.History().Trouble = append(r.History().Trouble, judge.Span{From: at, To: at + d, Between: true})
	})
}

// passed notes that everything up to rev has been recorded.
func (r *recorder) passed(rev store.Revision) {
	r.next(rev + 1)
}

// next raises the next revision to ask the store for to at least rev, and returns it.
func (r *recorder) next(rev store.Revision) store.Revision {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.from = max(r.from, rev)
	return r.from
}

// follow records every change of the store, from the first revision until ctx ends. It sees a
// change before any reader that the store delays even slightly. up blocks until the store works.
func (r *recorder) follow(ctx context.Context, server *memstore.Server, up func()) {
	st := server.Open(prefix, nil)
	for ctx.Err() == nil {
		_ = st.Watch(ctx, r.next(1), func(c store.Change) error {
			r.Do(func(seq judge.Seq, at time.Duration) {
				r.next(c.Revision + 1)
				change := judge.Change{Seq: seq, At: at, Time: time.Now().UnixMilli(), Revision: int64(c.Revision)}
				for _, e := range c.Events {
					change.Events = append(change.Events,
						judge.KV{Key: string(e.Key), Value: e.Value, Lease: int64(e.Lease), Delete: e.Delete})
				}
				r.History().Changes = append(r.History().Changes, change)
			})
			return nil
		})
		up()
	}
}
