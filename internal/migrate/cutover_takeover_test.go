package migrate

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// idleStream is the Stream of an idle ZooKeeper.
type idleStream struct{ ctx context.Context }

func (q idleStream) Next() (*datatree.Txn, error) { <-q.ctx.Done(); return nil, q.ctx.Err() }
func (q idleStream) Close() error                 { return nil }

// hookedStore calls a function before the commit that hands the tree over.
type hookedStore struct {
	store.Store
	beforeRelease func()
}

func (h *hookedStore) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	if slices.ContainsFunc(txn.Ops, func(op store.Op) bool { return op.Key == record.SourceKey && op.Delete }) {
		h.beforeRelease()
	}
	return h.Store.Commit(ctx, txn)
}

// newStoppedCutover returns a move whose only ZooKeeper has stopped. restart opens that server's election port again.
func newStoppedCutover(t *testing.T) (s *stopWatcher, st *hookedStore, restart func()) {
	t.Helper()
	memory := memstore.New()
	t.Cleanup(func() { memory.Close() })
	st = &hookedStore{memory, func() {}}
	follow := func(ctx context.Context, _ znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
		tree := datatree.New()
		tree.Zxid = 1
		return idleStream{ctx}, tree, nil
	}
	turn, err := mirror.Begin(t.Context(), st, nil, mirror.Copying{
		Join: follow, Servers: func() string { return "a:1" }, Restore: snapshot.RestoreOptions{Log: zerolog.Nop()},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(turn.End)
	server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop()}, st)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	voters := ensemble.Voters{Servers: []ensemble.Server{{ID: "1", Election: porttest.Address(t)}}}
	m := &cutover{Server: server, Ensemble: ensemble.New(voters, nil), Halt: func() {}}
	if m.Mirror, err = mirror.New(t.Context(), server, follow, turn); err != nil {
		t.Fatal(err)
	}
	s = m.newStopWatcher(declaredServers{stoppedServers: voters.Servers}, func(Event) {})
	s.confirmedAt = time.Now()
	return s, st, func() {
		l, err := net.Listen("tcp", voters.Servers[0].Election)
		if err != nil {
			t.Error(err)
			return
		}
		t.Cleanup(func() { l.Close() })
	}
}

// A move can be cancelled before it reports EventTaken, but not afterwards.
func TestMoveCanBeCancelledOnlyBeforeTheTakeover(t *testing.T) {
	s, _, _ := newStoppedCutover(t)
	ctx, giveUp := context.WithCancel(t.Context())
	giveUp()
	s.report = func(e Event) { t.Errorf("got %+v; want no event after a cancellation", e) }
	if err := s.takeOver(ctx, nil); !errors.Is(err, errCancelled) || s.Server.Source() == nil {
		t.Errorf("cancelled before: got %v and the source %+v; want a copy", err, s.Server.Source())
	}

	ctx, giveUp = context.WithCancel(t.Context())
	taken := false
	s.report = func(e Event) { taken = taken || e.State == EventTaken; giveUp() }
	if err := s.takeOver(ctx, nil); err != nil || !taken || s.Server.Source() != nil {
		t.Errorf("cancelled too late: got %v, taken: %v, source %+v; want a takeover", err, taken, s.Server.Source())
	}
	if mirror.PositionOf(s.Server).Pending() {
		t.Error("the handover is pending; want it to be final")
	}
}

func TestZooKeepersReturnBeforeTheTakeover(t *testing.T) {
	s, _, restart := newStoppedCutover(t)
	s.Halt = restart
	if err := s.takeOver(t.Context(), nil); !errors.Is(err, errRestarted) || s.Server.Source() == nil ||
		s.Server.Left() {
		t.Errorf("take = %v, source %+v; want %v, and a copy", err, s.Server.Source(), errRestarted)
	}
}

func TestZooKeepersReturnDuringTheLastCommit(t *testing.T) {
	s, st, restart := newStoppedCutover(t)
	st.beforeRelease = restart
	if err := s.takeOver(t.Context(), nil); !errors.Is(err, errRestarted) || !s.Server.Left() {
		t.Errorf("take = %v, source %+v; want %v, and a withdrawal", err, s.Server.Source(), errRestarted)
	}
	if got := mirror.LastChange(mirror.PositionOf(s.Server).Head); got != 1 {
		t.Errorf("LastChange = %#x; want the copy's zxid 1, so that a new copy may replace it", got)
	}
}

func TestTakeoverFailsAfterAGapBetweenProbes(t *testing.T) {
	s, _, _ := newStoppedCutover(t)
	s.confirmedAt = s.confirmedAt.Add(-2 * maxProbeGap)
	if err := s.takeOver(t.Context(), nil); !errors.Is(err, errProbeGap) || s.Server.Source() == nil {
		t.Errorf("take = %v, source %+v; want %v, and a copy", err, s.Server.Source(), errProbeGap)
	}
}

func TestFinishedHandoverIsNotWithdrawn(t *testing.T) {
	s, _, _ := newStoppedCutover(t)
	err := s.Mirror.Release(t.Context())
	pending := mirror.PositionOf(s.Server)
	err = errors.Join(err, pending.Settle(t.Context(), false), pending.Settle(t.Context(), true),
		mirror.PositionOf(s.Server).Settle(t.Context(), true))
	if err != nil || !pending.Pending() || s.Server.Source() != nil {
		t.Errorf("got %v, source %+v after %+v; want hquorum to stay", err, s.Server.Source(), pending.Head)
	}
}

// A rehearsed rollback puts zxids ahead of the clock. A restore exceeds them if the snapshot is from after the jump, or
// if it replaces that tree.
func TestZxidsJumpAndRestoreAllowsForIt(t *testing.T) {
	s, st, _ := newStoppedCutover(t)
	var file bytes.Buffer
	err := s.takeOver(t.Context(), nil)
	_, unsaved := snapshot.Save(t.Context(), st, &file, snapshot.Options{Packing: snapshot.Plain})
	err = errors.Join(err, unsaved, s.Server.Leave(t.Context()))
	left := mirror.PositionOf(s.Server)
	err = errors.Join(err, left.Commit(t.Context(), left.Begin()))
	if got := (s.Server.Zxid() - left.Zxid) >> 32; err != nil || got != 20 {
		t.Fatalf("got a jump of %d epochs, %v; want 20", got, err)
	}
	var later bytes.Buffer
	if _, err := snapshot.Save(t.Context(), st, &later, snapshot.Options{}); err != nil {
		t.Fatal(err)
	}
	for from, to := range map[*bytes.Buffer]store.Store{&file: st, &later: nil} {
		restored, err := snapshot.Restore(t.Context(), to, from, snapshot.RestoreOptions{Clear: true, DryRun: true})
		if err != nil || znode.Zxid(restored.Floor) <= s.Server.Zxid() {
			t.Errorf("Restore = floor %v, %v; want one above %#x", restored.Floor, err, s.Server.Zxid())
		}
	}
}
