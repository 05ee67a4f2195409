// Package partition cuts a server off from its store.
package partition

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/shim/store"
)

// Store is a server's connection to its store. It can be cut for a while, or for good. While it is
// cut, nothing that the server does reaches the store.
type Store struct {
	journal.Store

	mu     sync.Mutex
	dead   bool
	mended chan struct{} // nil unless the connection is cut
}

// New returns a working connection to st.
func New(st journal.Store) *Store { return &Store{Store: st} }

// callTimeout is how long a call waits for a cut connection to be mended.
const callTimeout = time.Second

// Cut cuts the connection until Mend is called.
func (s *Store) Cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mended == nil {
		s.mended = make(chan struct{})
	}
}

// Mend restores the connection.
func (s *Store) Mend() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open()
}

// Kill cuts the connection for good, as if the server had died.
func (s *Store) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dead = true
	s.open() // wakes the waiting calls
}

func (s *Store) open() {
	if s.mended != nil {
		close(s.mended)
		s.mended = nil
	}
}

// awaitConnection waits until the connection works. It returns store.ErrUnavailable if ctx ends first, or after Kill.
func (s *Store) awaitConnection(ctx context.Context) error {
	for {
		s.mu.Lock()
		dead, mended := s.dead, s.mended
		s.mu.Unlock()
		if dead {
			return store.ErrUnavailable
		}
		if mended == nil {
			return nil
		}
		select {
		case <-mended:
		case <-ctx.Done():
			return store.ErrUnavailable
		}
	}
}

// call makes a call whose request and response must both get through. It returns lost if only the response does not.
func call[T any](ctx context.Context, s *Store, lost error, do func() (T, error)) (T, error) {
	var none T
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := s.awaitConnection(ctx); err != nil {
		return none, err
	}
	v, err := do()
	if s.awaitConnection(ctx) != nil {
		return none, lost
	}
	return v, err
}

// Commit implements store.Store.
func (s *Store) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	lost := store.ErrUnavailable
	if len(txn.Ops) > 0 {
		lost = store.ErrUnknown
	}
	return call(ctx, s, lost, func() (store.Revision, error) { return s.Store.Commit(ctx, txn) })
}

// Get implements journal.Store.
func (s *Store) Get(ctx context.Context, key store.Key) (store.KV, error) {
	return call(ctx, s, store.ErrUnavailable, func() (store.KV, error) { return s.Store.Get(ctx, key) })
}

// Load implements store.Store.
func (s *Store) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	return call(ctx, s, store.ErrUnavailable, func() (store.Revision, error) { return s.Store.Load(ctx, each) })
}

// Watch implements store.Store.
func (s *Store) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return s.Store.Watch(ctx, from, func(c store.Change) error {
		if err := s.awaitConnection(ctx); err != nil {
			return err
		}
		return emit(c)
	})
}

// Sync implements store.Store.
func (s *Store) Sync(ctx context.Context) (store.Revision, error) {
	return call(ctx, s, store.ErrUnavailable, func() (store.Revision, error) { return s.Store.Sync(ctx) })
}

// Grant implements store.Store.
func (s *Store) Grant(ctx context.Context, id store.LeaseID, ttl time.Duration) (time.Duration, error) {
	return call(ctx, s, store.ErrUnavailable, func() (time.Duration, error) { return s.Store.Grant(ctx, id, ttl) })
}

// Renew implements store.Store.
func (s *Store) Renew(ctx context.Context, ids []store.LeaseID) ([]store.LeaseID, error) {
	return call(ctx, s, store.ErrUnavailable, func() ([]store.LeaseID, error) { return s.Store.Renew(ctx, ids) })
}

// Revoke implements store.Store.
func (s *Store) Revoke(ctx context.Context, id store.LeaseID) error {
	_, err := call(ctx, s, store.ErrUnavailable, func() (struct{}, error) {
		return struct{}{}, s.Store.Revoke(ctx, id)
	})
	return err
}
