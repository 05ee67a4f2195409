package session_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
)

// lives checks that a session lives for its timeout from now on, and no longer.
func (s *shim) lives(server *memstore.Server, of session.Session) {
	s.t.Helper()
	pass(of.Timeout - time.Millisecond)
	if stored(s.t, server, of.ID) == nil {
		s.t.Error("the session has ended before its timeout")
	}
	pass(time.Second)
	if stored(s.t, server, of.ID) != nil {
		s.t.Error("the session lives on")
	}
}

// A client outlives its server, which restarts with the same id.
func TestSessionOutlivesARestartOfItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		s := start(t, "here", server.Open("", nil))
		got, err := s.OpenInProcess(t.Context(), minTimeout)
		if err != nil {
			t.Fatal(err)
		}
		s.stop()
		start(t, "here", server.Open("", nil)).lives(server, got)
	})
}

// A session was moved to a server that never learned the outcome of the move. The client may still come back.
// There may have been such sessions before.
func TestLeftByAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		a, b := start(t, "a", server.Open("", nil)), start(t, "b", server.Open("", nil))
		for range 2 {
			got, _ := a.open(minTimeout)
			move := tree.MoveSession{ID: got.ID, Shim: "b", Timeout: int32(got.Timeout.Milliseconds())}
			request := tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: move}
			if out := b.committer.Do(t.Context(), request); out.Err != nil || out.Result.Err != nil {
				t.Fatal(out)
			}
			b.lives(server, got)
		}
	})
}

// Concurrent or delayed registrations do not leave the server's key on a lease that is not renewed.
func TestRegistrationsMeet(t *testing.T) {
	for range 30 {
		synctest.Test(t, func(t *testing.T) {
			server := newServer(t, memstore.Options{})
			var slow atomic.Bool
			s := start(t, "here", server.Open("", func(c memstore.Call) memstore.Fault {
				if !slow.Load() || c.Method != memstore.Commit {
					return memstore.Fault{}
				}
				return memstore.Fault{Before: rand.N(time.Second),
					Outcome: []memstore.Outcome{memstore.Answered, memstore.Late}[rand.IntN(2)],
					Delay:   rand.N(time.Second)}
			}))
			there := start(t, "there", server.Open("", nil))
			slow.Store(true)
			server.Expire(server.Leases()...)
			var all sync.WaitGroup
			for range 5 {
				all.Go(func() { _ = s.Prolong(t.Context(), 1) })
				pass(rand.N(time.Second))
			}
			all.Wait()
			slow.Store(false)
			for range 100 {
				pass(time.Second)
				if there.replica.Servers()["here"] == "" {
					t.Fatal("the server is taken for dead")
				}
			}
		})
	}
}

// Servers may have leases of different lengths (tickTime). The dead server's lease is the one that counts.
func TestInProcessSessionUsesTheLeaseOfItsOwnServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		s := start(t, "here", server.Open("", nil), func(o *session.Options) { o.Lease = 3 * time.Second })
		there := start(t, "there", server.Open("", nil), func(o *session.Options) { o.Lease = 20 * time.Second })
		got, err := s.OpenInProcess(t.Context(), 30*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		pass(time.Minute / 7)
		if err := s.Prolong(t.Context(), got.ID); err != nil {
			t.Fatal(err)
		}
		s.stop()
		there.lives(server, got)
	})
}

// slowRenewals is a store that delays each renewal.
type slowRenewals struct {
	store.Store
	delay time.Duration
}

func (s slowRenewals) Renew(ctx context.Context, leases []store.LeaseID) ([]store.LeaseID, error) {
	_ = timeouts.Sleep(ctx, s.delay) // the store checks ctx, too
	return s.Store.Renew(ctx, leases)
}

// Sessions do not age while the store is silent, but a slow store is not silent.
func TestSessionsExpireOnASlowStore(t *testing.T) {
	for _, timeout := range []time.Duration{250 * time.Millisecond, time.Second, minTimeout} {
		t.Run(timeout.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				slow := slowRenewals{newServer(t, memstore.Options{}).Open("", nil), timeout / 2}
				s := start(t, "one", slow, func(o *session.Options) { o.Min = timeout })
				_, c := s.open(timeout)
				pass(2 * timeout)
				c.check(t, session.ErrExpired)
			})
		})
	}
}
