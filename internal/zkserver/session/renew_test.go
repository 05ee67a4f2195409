package session_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
)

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
