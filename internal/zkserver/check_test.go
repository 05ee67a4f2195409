package zkserver

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestCheckOfALaggingServerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		deaf := &deafStore{Store: server.Open("/x/", nil), deaf: time.Now().Add(time.Second)}
		lagging := open(t, Config{ID: "a"}, deaf)
		defer lagging.Close()
		time.Sleep(2 * time.Second)
		other := open(t, Config{ID: "b"}, server.Open("/x/", nil))
		defer other.Close()

		if _, err := lagging.Check(t.Context()); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("Check() = %v; want %v", err, store.ErrUnavailable)
		}
	})
}

// deafStore delivers no changes after the time deaf.
type deafStore struct {
	store.Store
	deaf time.Time
}

func (d *deafStore) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return d.Store.Watch(ctx, from, func(c store.Change) error {
		if time.Now().After(d.deaf) {
			return nil
		}
		return emit(c)
	})
}

func TestCheckWaitsForACalmSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks atomic.Int32
		count := func(context.Context) error { checks.Add(1); return nil }
		s := open(t, Config{Verify: count}, memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		mustCreate(client(t, s), "/a", znode.ModePersistent)

		time.Sleep(minCheckInterval - 1500*time.Millisecond)
		for range 4 {
			for range busyWrites + 1 {
				set := &commit.Write{Request: internalRequest(tree.SetData{Path: "/a", Version: -1})}
				if err := s.committer.Submit(t.Context(), set); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Second)
		}
		if got := checks.Load(); got != 0 {
			t.Errorf("%d checks ran on a busy server; want 0", got)
		}
		time.Sleep(time.Second)
		if got := checks.Load(); got != 1 {
			t.Errorf("%d checks ran after a calm second; want 1", got)
		}
	})
}
