package contest

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/faults/election/memetcd"
)

// Memory is a memstore.Server as the ground of one contest, in a bubble of
// testing/synctest.
type Memory struct {
	server *memstore.Server
	etcd   *memetcd.Etcd

	mu      sync.Mutex
	rng     *rand.Rand
	chance  int
	latency time.Duration
}

var _ Ground = (*Memory)(nil)

// NewMemory returns an empty store.
func NewMemory(seed uint64) *Memory {
	server := memstore.NewServer(memstore.Options{MinTTL: 2 * time.Second})
	return &Memory{server: server, etcd: memetcd.New(server), rng: rand.New(rand.NewPCG(seed, 2)), latency: time.Millisecond}
}

// Close ends it, after the contest.
func (m *Memory) Close() { m.etcd.Close() }

// Open implements Ground.
func (m *Memory) Open(prefix string, rough bool) (journal.Store, error) {
	return m.server.Open(prefix, m.hook(rough)), nil
}

// Etcd implements Ground.
func (m *Memory) Etcd(ctx context.Context, rough bool) (*clientv3.Client, error) {
	return m.etcd.Client(ctx, m.hook(rough)), nil
}

func (m *Memory) hook(rough bool) memstore.Hook {
	return func(c memstore.Call) memstore.Fault {
		m.mu.Lock()
		defer m.mu.Unlock()
		most := int64(m.latency) + 1
		f := memstore.Fault{Before: time.Duration(m.rng.Int64N(most)), After: time.Duration(m.rng.Int64N(most))}
		bad := rough && m.rng.IntN(1000) < m.chance
		switch {
		case !bad:
		case c.Method == memstore.Emit:
			f.Outcome = memstore.Unavailable
		default:
			outcomes := []memstore.Outcome{
				memstore.Unavailable, memstore.LostRequest, memstore.LostAnswer, memstore.Late,
			}
			f.Outcome = outcomes[m.rng.IntN(4)]
			f.Delay = time.Duration(m.rng.Int64N(int64(time.Second)))
		}
		return f
	}
}

// Rough implements Ground.
func (m *Memory) Rough(chance int, latency time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.chance, m.latency = chance, latency
}

// NewLeader implements Ground: the streams break, and all leases have their whole
// time again.
func (m *Memory) NewLeader(context.Context) error {
	m.server.Restart()
	return nil
}

// Compact implements Ground: all history that was seen goes.
func (m *Memory) Compact(context.Context) error {
	m.server.Foreign(2)
	m.etcd.Compact(m.etcd.Rev())
	return nil
}

// Follow implements Ground.
func (m *Memory) Follow(ctx context.Context, _ string, ready chan<- struct{}, tell func(judge.Revision)) error {
	close(ready)
	return m.etcd.Follow(ctx, func(r memetcd.Revision) { tell(judged(r.Rev, r.Events)) })
}

func judged(rev int64, events []*mvccpb.Event) judge.Revision {
	out := judge.Revision{Rev: rev}
	for _, e := range events {
		out.Events = append(out.Events, judge.Event{
			Key: string(e.Kv.Key), Value: string(e.Kv.Value), Delete: e.Type == mvccpb.DELETE,
		})
	}
	return out
}
