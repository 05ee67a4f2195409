// Package replicatest provides helpers for testing packages that build on a replica: a store that contains a tree, and
// a replica that follows a store.
package replicatest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// Create writes the initial tree of a new quorum to st.
func Create(t testing.TB, st store.Store) {
	t.Helper()
	image := replica.NewTree()
	var txn store.Txn
	for page := range image.Pages() {
		txn.Ops = append(txn.Ops, page)
	}
	txn.Ops = append(txn.Ops, image.First(time.Now(), 0)...)
	if _, err := st.Commit(t.Context(), txn); err != nil {
		t.Fatal(err)
	}
}

// Load loads r from st.
func Load(ctx context.Context, r *replica.Replica, st store.Store) error {
	return r.Load(func(each func(store.KV) error) (store.Revision, error) { return st.Load(ctx, each) })
}

// Follow passes each change of st since r was loaded to apply, until ctx ends.
func Follow(ctx context.Context, r *replica.Replica, st store.Store, apply func(store.Change) error) {
	next := r.Seen() + 1
	for ctx.Err() == nil {
		err := st.Watch(ctx, next, func(c store.Change) error {
			next = c.Revision + 1
			return apply(c)
		})
		if errors.Is(err, store.ErrCompacted) && Load(ctx, r, st) == nil {
			next = r.Seen() + 1
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Millisecond):
		}
	}
}

// Stored returns a replica of the current content of st.
func Stored(t testing.TB, st store.Store) *replica.Replica {
	t.Helper()
	r := replica.New(zerolog.Nop(), replica.Hooks{})
	if err := Load(t.Context(), r, st); err != nil {
		t.Fatal(err)
	}
	return r
}
