//go:build linux

package availability

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
)

const prefix = "/hquorum/"

// truth watches every member of the etcd for all keys, from the first revision on. What one member tells first counts;
// they agree.
type truth struct {
	rec   *recorded.Recorder
	etcds []*server

	mu      sync.Mutex
	rev     int64
	changed chan struct{} // closed, and made anew, when rev rises
}

func newTruth(rec *recorded.Recorder, etcds []*server) *truth {
	return &truth{rec: rec, etcds: etcds, changed: make(chan struct{})}
}

// dial returns a client of one member alone.
func dial(endpoint string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: []string{endpoint}, DialTimeout: 2 * time.Second, Logger: zap.NewNop(),
		DialKeepAliveTime: 2 * time.Second, DialKeepAliveTimeout: 2 * time.Second,
		DialOptions: []grpc.DialOption{grpc.WithNoProxy(), grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * ms, MaxDelay: 100 * ms, Multiplier: 1},
			MinConnectTimeout: time.Second,
		})},
	})
}

// follow watches one member until ctx ends.
func (t *truth) follow(ctx context.Context, client *clientv3.Client) {
	for ctx.Err() == nil {
		t.watch(ctx, client)
		_ = timeouts.Sleep(ctx, 20*time.Millisecond)
	}
}

func (t *truth) watch(ctx context.Context, client *clientv3.Client) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	from := t.revision() + 1
	for resp := range client.Watch(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(from)) {
		if resp.Err() != nil {
			return
		}
		for events := resp.Events; len(events) > 0; {
			n := 1
			for n < len(events) && events[n].Kv.ModRevision == events[0].Kv.ModRevision {
				n++
			}
			t.take(events[0].Kv.ModRevision, events[:n])
			events = events[n:]
		}
	}
}

func (t *truth) revision() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rev
}

func (t *truth) take(rev int64, events []*clientv3.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if rev <= t.rev {
		return
	}
	t.rev = rev
	change := judge.Change{Revision: rev}
	for _, e := range events {
		if key, ours := strings.CutPrefix(string(e.Kv.Key), prefix); ours {
			change.Events = append(change.Events, judge.KV{
				Key: key, Value: e.Kv.Value, Lease: e.Kv.Lease, Delete: e.Type == clientv3.EventTypeDelete,
			})
		}
	}
	t.rec.Do(func(seq judge.Seq, at time.Duration) {
		change.Seq, change.At, change.Time = seq, at, time.Now().UnixMilli()
		t.rec.History().Changes = append(t.rec.History().Changes, change)
	})
	close(t.changed)
	t.changed = make(chan struct{})
}

var errNoQuorum = errors.New("no member answers")

// committed is the revision of a linearizable read: of the first member that answers.
func (t *truth) committed(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answers := make(chan int64, len(t.etcds))
	for _, c := range t.etcds {
		go func() { // ends with ctx
			resp, err := c.etcd.Get(ctx, prefix, clientv3.WithCountOnly())
			if err != nil {
				answers <- 0
				return
			}
			answers <- resp.Header.Revision
		}()
	}
	for range t.etcds {
		if rev := <-answers; rev > 0 {
			return rev, nil
		}
	}
	return 0, errNoQuorum
}

// catchUp returns when the truth holds everything that was committed before it was called.
func (t *truth) catchUp(ctx context.Context) error {
	for ctx.Err() == nil {
		rev, err := t.committed(ctx)
		if err != nil {
			_ = timeouts.Sleep(ctx, 20*time.Millisecond)
			continue
		}
		for {
			t.mu.Lock()
			there, changed := t.rev >= rev, t.changed
			t.mu.Unlock()
			if there {
				return nil
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return ctx.Err()
}
