package contest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Cluster is three etcd processes, the ground of several contests with seeds of
// their own.
type Cluster struct {
	members   []*peer.Etcd
	endpoints []string
	client    *clientv3.Client // that nothing happens to

	mu   sync.Mutex
	rng  *rand.Rand
	seen []*int64 // revisions, by each judge
	busy bool     // a member is away
}

var _ Ground = (*Cluster)(nil)

// StartCluster starts the processes. They do not sync their writes to disk: it is
// they who are killed, not the machine.
func StartCluster(ctx context.Context, seed uint64, progress peer.Progress) (*Cluster, error) {
	const size = 3
	c := &Cluster{rng: rand.New(rand.NewPCG(seed, 3))}
	var err error
	c.members, err = peer.StartEtcdCluster(ctx, size, progress,
		"--heartbeat-interval", "50", "--election-timeout", "500", "--unsafe-no-fsync", "--log-level", "error")
	if err != nil {
		return nil, err
	}
	for _, m := range c.members {
		c.endpoints = append(c.endpoints, m.Endpoint())
	}
	if c.client, err = c.connect(context.Background()); err != nil {
		return nil, errors.Join(err, c.Stop())
	}
	return c, nil
}

func (c *Cluster) connect(ctx context.Context) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Context: ctx, Endpoints: c.endpoints, DialTimeout: 2 * time.Second, Logger: zap.NewNop()})
}

// Stop ends the processes.
func (c *Cluster) Stop() error {
	var errs []error
	if c.client != nil {
		errs = append(errs, c.client.Close())
	}
	for _, m := range c.members {
		errs = append(errs, m.Kill(), m.Stop())
	}
	return errors.Join(errs...)
}

// owned is a store with the connection that is its own.
type owned struct {
	journal.Store
	backend *backend.Backend
}

func (o owned) Close() error { return errors.Join(o.Store.Close(), o.backend.Close()) }

// Open implements Ground.
func (c *Cluster) Open(prefix string, _ bool) (journal.Store, error) {
	b, err := backend.External(context.Background(), backend.ExternalConfig{Endpoints: c.endpoints, Log: zerolog.Nop()})
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	id := fmt.Sprintf("contest-%x", c.rng.Uint64())
	c.mu.Unlock()
	s, err := etcd.New(b.Conn, etcd.Options{Prefix: prefix, ID: id})
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return owned{s, b}, nil
}

// Etcd implements Ground.
func (c *Cluster) Etcd(ctx context.Context, rough bool) (*clientv3.Client, error) {
	if !rough {
		return c.client, nil
	}
	client, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = client.Close() })
	return client, nil
}

// Follow implements Ground.
func (c *Cluster) Follow(ctx context.Context, prefix string, ready chan<- struct{}, tell func(judge.Revision)) error {
	seen := new(int64)
	c.mu.Lock()
	c.seen = append(c.seen, seen)
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.seen = slices.DeleteFunc(c.seen, func(x *int64) bool { return x == seen })
	}()
	return Follow(ctx, c.client, prefix, ready, func(r judge.Revision) {
		tell(r)
		c.mu.Lock()
		defer c.mu.Unlock()
		*seen = r.Rev
	})
}

// Follow tells all changes below prefix from now on, until ctx ends. It closes
// ready when nothing can be missed any more.
func Follow(ctx context.Context, client *clientv3.Client, prefix string, ready chan<- struct{}, tell func(judge.Revision)) error {
	now, err := client.Get(ctx, prefix)
	if err != nil {
		return err
	}
	next := now.Header.Revision + 1
	close(ready)
	for ctx.Err() == nil {
		for resp := range client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(next)) {
			if err := resp.Err(); err != nil {
				return fmt.Errorf("contest: the judge's own watch: %w", err)
			}
			for i := 0; i < len(resp.Events); {
				r := judge.Revision{Rev: resp.Events[i].Kv.ModRevision}
				for ; i < len(resp.Events) && resp.Events[i].Kv.ModRevision == r.Rev; i++ {
					e := resp.Events[i]
					r.Events = append(r.Events, judge.Event{
						Key: string(e.Kv.Key), Value: string(e.Kv.Value), Delete: e.Type == clientv3.EventTypeDelete,
					})
				}
				tell(r)
				next = r.Rev + 1
			}
		}
	}
	return ctx.Err()
}

// NewLeader implements Ground: the leader hands over, or is killed and comes back.
func (c *Cluster) NewLeader(ctx context.Context) error {
	c.mu.Lock()
	kill := c.rng.IntN(3) == 0
	busy := c.busy
	c.busy = true
	c.mu.Unlock()
	if busy {
		return nil
	}
	defer func() {
		c.mu.Lock()
		c.busy = false
		c.mu.Unlock()
	}()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	status, err := c.client.Status(ctx, c.endpoints[0])
	if err != nil {
		return err
	}
	members, err := c.client.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, m := range members.Members {
		if m.ID != status.Leader {
			continue
		}
		for i, endpoint := range c.endpoints {
			if len(m.ClientURLs) == 0 || m.ClientURLs[0] != "http://"+endpoint {
				continue
			}
			if kill {
				return c.members[i].Restart()
			}
			return c.handOver(ctx, endpoint, members, status.Leader)
		}
	}
	return nil // it is just changing
}

func (c *Cluster) handOver(ctx context.Context, leader string, members *clientv3.MemberListResponse, is uint64) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{leader}, DialTimeout: 2 * time.Second, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	for _, m := range members.Members {
		if m.ID != is {
			_, err = client.MoveLeader(ctx, m.ID)
			break
		}
	}
	return err
}

// Compact implements Ground: all goes that every judge has seen.
func (c *Cluster) Compact(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c.mu.Lock()
	rev := int64(math.MaxInt64)
	for _, seen := range c.seen {
		rev = min(rev, *seen)
	}
	c.mu.Unlock()
	if rev == 0 || rev == math.MaxInt64 {
		return nil
	}
	if _, err := c.client.Compact(ctx, rev); err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
		return err
	}
	return nil
}

// Rough implements Ground.
func (*Cluster) Rough(int, time.Duration) {}
