package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/partition"
	"github.com/hquorum/hquorum/shim/store"
)

var _ store.Store = (*gate)(nil)

// gate is a process's way to the store. It writes down what the process reads as a whole.
type gate struct {
	*partition.Store
	w       *world
	process string
	faults  *faults
	disk    *disk

	mu      sync.Mutex
	serving bool
	emitted int64
}

// loaded says that what is loaded from now on makes up for what was missed.
func (g *gate) loaded() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.serving = true
}

func (g *gate) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	g.disk.wait(false)
	flipped := false
	rev, err := g.Store.Load(ctx, func(kv store.KV) error {
		flipped = flipped || g.disk.flip(&kv.Key, &kv.Value)
		return each(kv)
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	if err == nil {
		if g.serving {
			g.w.rec.Do(func(seq judge.Seq, at time.Duration) {
				g.w.rec.History().Loads = append(g.w.rec.History().Loads, judge.Load{Seq: seq, At: at, Server: g.process, Revision: int64(rev), Emitted: g.emitted})
			})
		}
		if !flipped { // else the server may have refused it
			g.emitted = max(g.emitted, int64(rev))
		}
	}
	return rev, err
}

func (g *gate) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return g.Store.Watch(ctx, from, func(c store.Change) error {
		g.disk.wait(false)
		c.Events = slices.Clone(c.Events)
		for i := range c.Events {
			if g.disk.flip(&c.Events[i].Key, &c.Events[i].Value) {
				return emit(c)
			}
		}
		g.mu.Lock()
		g.emitted = max(g.emitted, int64(c.Revision))
		g.mu.Unlock()
		return emit(c)
	})
}

func (g *gate) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	g.disk.wait(false)
	return g.Store.Commit(ctx, txn)
}

func (g *gate) Sync(ctx context.Context) (store.Revision, error) {
	g.disk.wait(false)
	return g.Store.Sync(ctx)
}

func (g *gate) Renew(ctx context.Context, ids []store.LeaseID) ([]store.LeaseID, error) {
	g.disk.wait(true)
	return g.Store.Renew(ctx, ids)
}

// faults decides what goes wrong with a process's calls to the store.
type faults struct {
	world *rough
	mu    sync.Mutex
	rngs  [memstore.Emit + 1]*rand.Rand // one for each method: they are called by several goroutines
	// stalled is until when no change reaches the process.
	stalled time.Time
	// away is until when it does not reach the store.
	away time.Time
	// silent is until when the calls of each method are delayed.
	silent [memstore.Emit + 1]time.Time
}

func newFaults(rng *rand.Rand, world *rough) *faults {
	f := &faults{world: world}
	for i := range f.rngs {
		f.rngs[i] = rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64()))
	}
	return f
}

// rough is how bad things are.
type rough struct {
	distant bool // see Options.Distant

	mu sync.Mutex
	// outcome is the chance of a call to end badly, of a thousand.
	outcome int
	// latency is the most that a call takes on each way.
	latency time.Duration
}

func (r *rough) get() (int, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.outcome, r.latency
}

func (r *rough) set(outcome int, latency time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outcome, r.latency = outcome, latency
}

func (f *faults) hook(c memstore.Call) memstore.Fault {
	chance, most := f.world.get()
	f.mu.Lock()
	defer f.mu.Unlock()
	rng := f.rngs[c.Method]
	out := memstore.Fault{Before: latency(rng, most), After: latency(rng, most)}
	out.Before += max(time.Until(f.silent[c.Method]), 0)
	bad := rng.IntN(1000) < chance
	switch {
	case time.Now().Before(f.away):
		out.Outcome = memstore.Unavailable
	case c.Method == memstore.Emit:
		if until := time.Until(f.stalled); until > 0 {
			out.Before += until
		}
		if bad && rng.IntN(3) == 0 {
			out.Outcome = memstore.Unavailable
		}
	case bad:
		out.Outcome = []memstore.Outcome{
			memstore.Unavailable, memstore.LostRequest, memstore.LostAnswer, memstore.Late,
		}[rng.IntN(4)]
		out.Delay = latency(rng, time.Second)
	}
	if f.world.distant && c.Method == memstore.Commit {
		return distant(rng, out)
	}
	return out
}

func (f *faults) leave(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.away = time.Now().Add(d)
}

func (f *faults) stall(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stalled = time.Now().Add(d)
}
