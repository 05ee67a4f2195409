package metrics

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/shim/store"
)

// broken answers every call with err.
type broken struct {
	store.Store
	err error
}

func (b *broken) Commit(context.Context, store.Txn) (store.Revision, error) { return 7, b.err }
func (b *broken) Sync(context.Context) (store.Revision, error)              { return 8, b.err }
func (b *broken) Renew(_ context.Context, ids []store.LeaseID) ([]store.LeaseID, error) {
	return ids, b.err
}
func (b *broken) Revoke(context.Context, store.LeaseID) error { return b.err }
func (b *broken) Grant(_ context.Context, _ store.LeaseID, ttl time.Duration) (time.Duration, error) {
	return 2 * ttl, b.err
}
func (b *broken) Load(_ context.Context, each func(store.KV) error) (store.Revision, error) {
	return 9, errors.Join(each(store.KV{Key: "k"}), b.err)
}

// log is a journal that fails with its store.
type log struct {
	store.Journal
	*broken
}

func (l log) Append([]byte) error { return l.err }

func TestEveryCallIsMeasuredAndPassedOn(t *testing.T) {
	b := &broken{}
	var told []StoreCall
	s := NewTimedStore(b, func(d StoreCall) { told = append(told, d) })
	ctx := t.Context()
	ask := func() {
		rev, err := s.Commit(ctx, store.Txn{Ops: make([]store.Op, 3), Compares: make([]store.Compare, 2)})
		if rev != 7 || !errors.Is(err, b.err) {
			t.Errorf("Commit: %v, %v", rev, err)
		}
		if rev, err := s.Sync(ctx); rev != 8 || !errors.Is(err, b.err) {
			t.Errorf("Sync: %v, %v", rev, err)
		}
		if ttl, err := s.Grant(ctx, 1, time.Second); ttl != 2*time.Second || !errors.Is(err, b.err) {
			t.Errorf("Grant: %v, %v", ttl, err)
		}
		if gone, err := s.Renew(ctx, []store.LeaseID{5}); len(gone) != 1 || !errors.Is(err, b.err) {
			t.Errorf("Renew: %v, %v", gone, err)
		}
		if err := s.Revoke(ctx, 1); !errors.Is(err, b.err) {
			t.Errorf("Revoke: %v", err)
		}
		if err := s.Journal(log{broken: b}).Append(nil); !errors.Is(err, b.err) {
			t.Errorf("Append: %v", err)
		}
		keys := 0
		if rev, err := s.Load(ctx, func(store.KV) error { keys++; return nil }); rev != 9 || keys != 1 || !errors.Is(err, b.err) {
			t.Errorf("Load: %v, %v, %d keys", rev, err, keys)
		}
	}
	ask()
	for err, reason := range map[error]FailureReason{
		store.ErrUnavailable: Unavailable, store.ErrUnknown: Unknown,
		store.ErrNoSpace: NoSpace, store.ErrClosed: OtherFailure,
	} {
		b.err = fmt.Errorf("so it is: %w", err)
		before := s.Reports(time.Now())
		ask()
		for i, r := range s.Reports(time.Now()) {
			if got := r.Failed[reason] - before[i].Failed[reason]; got != 1 || r.Times.Count != 1 {
				t.Errorf("%v with %v: %d failures noted as %v, %d times", r.Call, err, got, reason, r.Times.Count)
			}
		}
	}
	b.err = store.ErrConflict // an answer
	ask()
	for _, r := range s.Reports(time.Now()) {
		if r.Times.Count != 2 {
			t.Errorf("%v: %d times", r.Call, r.Times.Count)
		}
	}
	if d := told[0]; d.Call != Commit || d.Err != nil || d.Began.IsZero() {
		t.Errorf("told: %+v", d)
	}
	if len(told) != 6*int(calls) {
		t.Errorf("told of %d calls", len(told))
	}
}
