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

// quiet is the Stream of an idle ZooKeeper.
type quiet struct{ ctx context.Context }

func (q quiet) Next() (*datatree.Txn, error) { <-q.ctx.Done(); return nil, q.ctx.Err() }
func (q quiet) Close() error                 { return nil }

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

// stopped returns a move whose only ZooKeeper has stopped. restart opens that server's election port again.
func stopped(t *testing.T) (s *stopping, st *hookedStore, restart func()) {
	t.Helper()
	memory := memstore.New()
	t.Cleanup(func() { memory.Close() })
	st = &hookedStore{memory, func() {}}
	follow := func(ctx context.Context, _ znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
		tree := datatree.New()
		tree.Zxid = 1
		return quiet{ctx}, tree, nil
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
	s = m.newStopping(known{gone: voters.Servers}, func(Event) {})
	s.looked = time.Now()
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
func TestGivenUp(t *testing.T) {
	s, _, _ := stopped(t)
	ctx, giveUp := context.WithCancel(t.Context())
	giveUp()
	s.report = func(e Event) { t.Errorf("got %+v; want no event after a cancellation", e) }
	if err := s.take(ctx, nil); !errors.Is(err, errCancelled) || s.Server.Source() == nil {
		t.Errorf("cancelled before: got %v and the source %+v; want a copy", err, s.Server.Source())
	}

	ctx, giveUp = context.WithCancel(t.Context())
	taken := false
	s.report = func(e Event) { taken = taken || e.State == EventTaken; giveUp() }
	if err := s.take(ctx, nil); err != nil || !taken || s.Server.Source() != nil {
		t.Errorf("cancelled too late: got %v, taken: %v, source %+v; want a takeover", err, taken, s.Server.Source())
	}
	if mirror.PositionOf(s.Server).Pending() {
		t.Error("the handover is pending; want it to be final")
	}
}

func TestZooKeepersReturnBeforeTheTakeover(t *testing.T) {
	s, _, restart := stopped(t)
	s.Halt = restart
	if err := s.take(t.Context(), nil); !errors.Is(err, errReturned) || s.Server.Source() == nil || s.Server.Left() {
		t.Errorf("take = %v, source %+v; want %v, and a copy", err, s.Server.Source(), errReturned)
	}
}

func TestZooKeepersReturnDuringTheLastCommit(t *testing.T) {
	s, st, restart := stopped(t)
	st.beforeRelease = restart
	if err := s.take(t.Context(), nil); !errors.Is(err, errReturned) || !s.Server.Left() {
		t.Errorf("take = %v, source %+v; want %v, and a withdrawal", err, s.Server.Source(), errReturned)
	}
	if got := mirror.LastChange(mirror.PositionOf(s.Server).Head); got != 1 {
		t.Errorf("LastChange = %#x; want the copy's zxid 1, so that a new copy may replace it", got)
	}
}

func TestMoveThatStoodStill(t *testing.T) {
	s, _, _ := stopped(t)
	s.looked = s.looked.Add(-2 * maxBlindTime)
	if err := s.take(t.Context(), nil); !errors.Is(err, errBlind) || s.Server.Source() == nil {
		t.Errorf("take = %v, source %+v; want %v, and a copy", err, s.Server.Source(), errBlind)
	}
}

func TestFinishedHandoverIsNotWithdrawn(t *testing.T) {
	s, _, _ := stopped(t)
	err := s.Mirror.Release(t.Context())
	pending := mirror.PositionOf(s.Server)
	err = errors.Join(err, pending.Settle(t.Context(), false), pending.Settle(t.Context(), true),
		mirror.PositionOf(s.Server).Settle(t.Context(), true))
	if err != nil || !pending.Pending() || s.Server.Source() != nil {
		t.Errorf("got %v, source %+v after %+v; want hquorum to stay", err, s.Server.Source(), pending.Head)
	}
}

// A rehearsal of the way back puts zxids ahead of the clock. A restore exceeds them if the snapshot is from
// after the jump, or if it replaces that tree.
func TestZxidsJumpAndRestoreAllowsForIt(t *testing.T) {
	s, st, _ := stopped(t)
	var file bytes.Buffer
	err := s.take(t.Context(), nil)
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
