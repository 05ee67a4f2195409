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
	// refreshInterval is how old a generationTracker's Past may be. While etcd replays its WAL, the tracker checks its
	// progress every replayInterval.
	refreshInterval, replayInterval = 100 * time.Millisecond, 5 * time.Millisecond
	// resendInterval is the time between two proposals of a generation. Raft may drop a proposal silently.
	resendInterval = time.Second
)

// generationTracker keeps the bootstrap.Past of a running etcd in memory. It is safe for concurrent use. Its Past
// method never waits for the disk, and always returns a state that the member's data has really been in.
type generationTracker struct {
	server *embedded.Server
	// data describes the files from which etcd has started. It never changes.
	data datadir.Summary

	// After the start, only the follow goroutine writes past, replayed and readStartedAt.

	// past is data.Past until etcd has replayed its WAL, and is then read from etcd. It is nil only if the stored
	// generations are damaged.
	past atomic.Pointer[bootstrap.Past]
	// replayed becomes true after past was first read from etcd, and stays true.
	replayed atomic.Bool
	// readStartedAt is when the current read of the database began. It is nil between two reads.
	readStartedAt atomic.Pointer[time.Time]

	// mustRetry is true while a generation has yet to be stored, because the database was full. Begin writes it, and
	// Lead retries while it is true.
	mustRetry atomic.Bool

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// trackGenerations follows s until Stop is called. data describes the files from which s has started, and is nil if
// there were none.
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

// Locked returns how long the tracker's current read of the database has been waiting, or 0. The Past is at least that
// old.
func (t *generationTracker) Locked() time.Duration {
	if asked := t.readStartedAt.Load(); asked != nil {
		return time.Since(*asked)
	}
	return 0
}

// follow refreshes the Past until ctx ends. While etcd replays its WAL, it keeps the Past from the files, because
// etcd's would seem to go back in time.
func (t *generationTracker) follow(ctx context.Context) {
	for t.server.Applied() < t.data.Committed {
		if err := timeouts.Sleep(ctx, replayInterval); err != nil {
			return
		}
	}
	var seen int64
	for wait := time.Duration(0); timeouts.Sleep(ctx, wait) == nil; wait = refreshInterval {
		t.readStartedAt.Store(new(time.Now()))
		seen = t.refresh(ctx, seen)
		t.readStartedAt.Store(nil)
	}
}

// refresh reads the past again, unless the revision still equals seen. It returns the revision that the past now
// covers.
func (t *generationTracker) refresh(ctx context.Context, seen int64) int64 {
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

// Begin stores a new generation, and retries until ctx ends or etcd stops. If the database is full, Begin returns nil,
// and Lead stores the generation when there is room.
func (t *generationTracker) Begin(ctx context.Context) error {
	g := bootstrap.Generation{ID: rand.Text()[:13], Time: time.Now().UTC().Truncate(time.Second), Idle: t.data.Written}
	write := func(ctx context.Context) (bool, error) { return t.write(ctx, g) }
	for {
		done, err := timeouts.Hedge(ctx, resendInterval, func(error) bool { return true }, write)
		if done || errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
			t.mustRetry.Store(!done)
			return nil
		}
		select {
		case <-t.server.Stopped():
			return embedded.ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(refreshInterval / 10):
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

// Lead begins a generation whenever this member becomes the leader, and retries one that a full database has refused,
// until ctx ends.
func (t *generationTracker) Lead(ctx context.Context) {
	for {
		var again <-chan time.Time
		if t.mustRetry.Load() {
			again = time.After(resendInterval)
		}
		select {
		case <-t.server.TermBegun():
		case <-again:
		case <-ctx.Done():
			return
		}
		if t.server.Leads() || t.mustRetry.Load() {
			_ = t.Begin(ctx) // it fails only when the member is stopping
		}
	}
}
