package shim

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/shim/timed"
	"github.com/hquorum/hquorum/shim/store"
)

// retire ends the service for good: what is stored is not to be read by this build, nor
// written. The process stays, and says why.
func (s *Server) retire(why error) {
	s.store.retire(why)
	s.suspend(why)
	s.hub.Retire()
}

// retiringStore is the server's store, where nothing can be written any more once the server has retired.
type retiringStore struct {
	*timed.Store
	why atomic.Pointer[error]
}

func (s *retiringStore) retire(why error) { s.why.Store(&why) }

// retired says why nothing may be written any more, nil while it may.
func (s *retiringStore) retired() error {
	if why := s.reason(); why != nil {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, why)
	}
	return nil
}

// reason returns what the server has retired for, nil if it has not.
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
	return s.Store.Commit(ctx, txn)
}

// Grant implements store.Store.
func (s *retiringStore) Grant(ctx context.Context, id store.LeaseID, ttl time.Duration) (time.Duration, error) {
	if err := s.retired(); err != nil {
		return 0, err
	}
	return s.Store.Grant(ctx, id, ttl)
}

// Renew implements store.Store.
func (s *retiringStore) Renew(ctx context.Context, ids []store.LeaseID) (gone []store.LeaseID, err error) {
	if err := s.retired(); err != nil {
		return nil, err
	}
	return s.Store.Renew(ctx, ids)
}

// Revoke implements store.Store.
func (s *retiringStore) Revoke(ctx context.Context, id store.LeaseID) error {
	if err := s.retired(); err != nil {
		return err
	}
	return s.Store.Revoke(ctx, id)
}
