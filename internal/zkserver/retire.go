package zkserver

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/shim/store"
)

// retire stops serving permanently, because this process must no longer read or write the stored data. The
// process keeps running, and reports the reason.
func (s *Server) retire(why error) {
	s.store.retire(why)
	s.step(serving.Tick)
	s.hub.Retire()
}

// retiringStore wraps the server's store, and refuses all writes once the server has retired.
type retiringStore struct {
	*metrics.TimedStore
	why atomic.Pointer[error]
}

func (s *retiringStore) retire(why error) { s.why.Store(&why) }

// retired returns the error for writes after the server has retired, and nil before.
func (s *retiringStore) retired() error {
	if why := s.reason(); why != nil {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, why)
	}
	return nil
}

// reason returns why the server has retired, or nil if it has not.
func (s *retiringStore) reason() error {
	if why := s.why.Load(); why != nil {
		return *why
	}
	return nil
}

// Commit implements store.Store.
func (s *retiringStore) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	if err := s.retired(); err != nil {
		return 0, err
	}
	return s.TimedStore.Commit(ctx, txn)
}

// Grant implements store.Store.
func (s *retiringStore) Grant(ctx context.Context, id store.LeaseID, ttl time.Duration) (time.Duration, error) {
	if err := s.retired(); err != nil {
		return 0, err
	}
	return s.TimedStore.Grant(ctx, id, ttl)
}

// Renew implements store.Store.
func (s *retiringStore) Renew(ctx context.Context, ids []store.LeaseID) (gone []store.LeaseID, err error) {
	if err := s.retired(); err != nil {
		return nil, err
	}
	return s.TimedStore.Renew(ctx, ids)
}

// Revoke implements store.Store.
func (s *retiringStore) Revoke(ctx context.Context, id store.LeaseID) error {
	if err := s.retired(); err != nil {
		return err
	}
	return s.TimedStore.Revoke(ctx, id)
}
