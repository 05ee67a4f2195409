package member

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/verify"
)

// This file stores the generations of a quorum in its etcd. They distinguish a member that was merely down from one
// whose data has diverged from the others': see bootstrap.Past.

const (
	// interval is how old a generationTracker's Past may be. While etcd replays its WAL, it looks every replayInterval.
	interval, replayInterval = 100 * time.Millisecond, 5 * time.Millisecond
	// resendInterval is the time between two proposals of a generation. Raft may drop one without a word.
	resendInterval = time.Second
)

// generationTracker follows the past of a running etcd.
type generationTracker struct {
	server   *embedded.Server
	data     datadir.Summary
	past     atomic.Pointer[bootstrap.Past]
	replayed atomic.Bool
	asked    atomic.Pointer[time.Time] // when the current look at the database began; nil between two
	owed     atomic.Bool               // a full database has refused the last generation
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// trackGenerations follows s until Stop is called. data describes the files from which s has started, and is nil if there were
// none.
func trackGenerations(s *embedded.Server, data *datadir.Summary) *generationTracker {
	ctx, cancel := context.WithCancel(context.Background())
	t := &generationTracker{server: s, data: datadir.Summary{Past: &bootstrap.Past{}}, cancel: cancel}
	if data != nil {
		t.data = *data
	}
	t.past.Store(t.data.Past)
	t.running.Go(func() { t.follow(ctx) })
	return t
}

// Stop ends the generationTracker. Call it before etcd is closed.
func (t *generationTracker) Stop() {
	t.cancel()
	t.running.Wait()
}

// Past returns the member's past, or nil if its generations are damaged. replays means that the member has not yet
// applied all that its WAL has committed, so that its past may still turn out to contradict another one.
func (t *generationTracker) Past() (past *bootstrap.Past, replays bool) {
	replays = !t.replayed.Load()
	return t.past.Load(), replays
}

// Locked returns for how long the database has kept the generationTracker waiting. The Past is at least that old.
func (t *generationTracker) Locked() time.Duration {
	if asked := t.asked.Load(); asked != nil {
		return time.Since(*asked)
	}
	return 0
}

// follow leaves the Past from the files alone while etcd replays its WAL. It would seem to go back meanwhile.
func (t *generationTracker) follow(ctx context.Context) {
	for t.server.Applied() < t.data.Committed {
		if err := timeouts.Sleep(ctx, replayInterval); err != nil {
			return
		}
	}
	var seen int64
	for wait := time.Duration(0); timeouts.Sleep(ctx, wait) == nil; wait = interval {
		t.asked.Store(new(time.Now()))
		seen = t.look(ctx, seen)
		t.asked.Store(nil)
	}
}

// look reads the past again, unless the revision is still seen. It returns the revision that the past now covers.
func (t *generationTracker) look(ctx context.Context, seen int64) int64 {
	revision := t.server.Revision()
	if revision != seen {
		past, _, err := t.read(ctx)
		if err != nil {
			return seen
		}
		t.past.Store(past)
	}
	t.replayed.Store(true)
	return revision
}

// read returns the member's own past, and the revision at which its generations were written.
func (t *generationTracker) read(ctx context.Context) (_ *bootstrap.Past, written int64, _ error) {
	got, err := t.server.KV().Range(ctx, &pb.RangeRequest{Key: []byte(verify.GenerationsKey), Serializable: true})
	if err != nil {
		return nil, 0, err
	}
	var value []byte
	for _, kv := range got.Kvs {
		value, written = kv.Value, kv.ModRevision
	}
	return bootstrap.DecodePast(value, written, got.Header.Revision), written, nil
}

// Begin begins a generation, and retries until ctx ends or etcd stops. If the database is full, Lead catches up
// on that when there is room.
func (t *generationTracker) Begin(ctx context.Context) error {
	g := bootstrap.Generation{ID: rand.Text()[:13], Time: time.Now().UTC().Truncate(time.Second), Idle: t.data.Written}
	write := func(ctx context.Context) (bool, error) { return t.write(ctx, g) }
	for {
		done, err := timeouts.Hedge(ctx, resendInterval, func(error) bool { return true }, write)
		if done || errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
			t.owed.Store(!done)
			return nil
		}
		select {
		case <-t.server.Stopped():
			return embedded.ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(interval / 10):
		}
	}
}

// write adds g to the past, unless an earlier attempt has done so.
func (t *generationTracker) write(ctx context.Context, g bootstrap.Generation) (done bool, err error) {
	past, written, err := t.read(ctx)
	if err != nil {
		return false, err
	}
	if past != nil && slices.ContainsFunc(past.Generations, func(o bootstrap.Generation) bool { return o.ID == g.ID }) {
		return true, nil
	}
	key, value := []byte(verify.GenerationsKey), past.Next(g)
	answer, err := t.server.KV().Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{{
			Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: written},
		}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key,
			Value: value}}}},
	})
	return answer.GetSucceeded(), err
}

// Lead begins a generation whenever this member becomes the leader or owes one, until ctx ends.
func (t *generationTracker) Lead(ctx context.Context) {
	for {
		var again <-chan time.Time
		if t.owed.Load() {
			again = time.After(resendInterval)
		}
		select {
		case <-t.server.TermBegun():
		case <-again:
		case <-ctx.Done():
			return
		}
		if t.server.Leads() || t.owed.Load() {
			_ = t.Begin(ctx) // it fails only when the member is stopping
		}
	}
}
