package zkserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/shim/store"
)

// This file keeps the replica in step with the store. The server watches the store's changes, and loads the whole tree
// again if it has missed some. It retires if the store holds something that it must not serve.

const (
	// loadTimeout bounds the loading of the whole tree.
	loadTimeout = 5 * time.Minute
	// maxPause is the longest wait before the watch is opened again. It is short, because clients cannot be served
	// without the watch.
	maxPause = 200 * time.Millisecond
)

// followStore applies every change of the store to the replica, until Close.
func (s *Server) followStore() {
	pause := time.Duration(0)
	for {
		began := time.Now()
		var fatal error
		err := s.store.Watch(s.ctx, s.replica.Seen()+1, func(c store.Change) error {
			if fatal = cmp.Or(s.store.reason(), s.checkFormat(c)); fatal != nil {
				return fatal
			}
			return s.committer.Apply(c)
		})
		if s.ctx.Err() != nil {
			return
		}
		if fatal == nil && pause < maxPause { // otherwise it has been logged
			s.log.Warn().Err(err).Msg("the store's stream ended")
		}
		if errors.Is(err, store.ErrCompacted) || errors.Is(err, record.ErrCorrupt) || errors.Is(err, ErrDamaged) {
			if errors.Is(err, ErrDamaged) {
				s.checks.request()
			}
			switch err = s.reload(); {
			case s.store.retired() != nil:
				return
			case errors.Is(err, record.ErrVersion), errors.Is(err, record.ErrRestoring):
				fatal = err
			case errors.Is(err, ErrDamaged):
				s.checks.request()
				wait(s.ctx, minCheckDelay)
			}
		}
		if errors.Is(fatal, record.ErrRestoring) && s.replica.Source() != nil {
			fatal = s.awaitCopy()
		}
		if fatal != nil {
			s.retire(fatal)
			return
		}
		if err == nil || time.Since(began) > 10*time.Second {
			pause = 0
		}
		pause = min(max(2*pause, 20*time.Millisecond), maxPause)
		if !wait(s.ctx, pause) {
			return
		}
	}
}

// reload loads the whole tree again, because the watch cannot deliver the changes that the replica lacks.
func (s *Server) reload() error {
	ctx, cancel := context.WithTimeout(s.ctx, loadTimeout)
	defer cancel()
	if err := s.checkContinuity(ctx); err != nil {
		s.log.Error().Err(err).Msg("the tree is not loaded again")
		return err
	}
	all, err := s.load(ctx)
	if err != nil {
		if !errors.Is(err, record.ErrRestoring) { // that one is expected, or is logged on retiring
			s.log.Error().Err(err).Msg("the tree could not be loaded")
		}
		return err
	}
	s.committer.Load(all)
	s.log.Info().Int64("revision", int64(s.replica.Revision())).Msg("the tree was loaded again")
	return nil
}

// awaitCopy waits while a ZooKeeper's tree is copied again, and loads the new copy as soon as it is complete. It
// returns an error if this build cannot read the copy, or the server has retired.
func (s *Server) awaitCopy() error {
	s.log.Info().Msg(serving.ErrCopying.Error())
	s.step(serving.CopyBegins)
	for wait(s.ctx, maxPause) {
		switch err := s.reload(); {
		case err == nil:
			s.step(serving.CopyEnds) // the next probe decides the mode
			return nil
		case errors.Is(err, record.ErrVersion), s.store.retired() != nil:
			return err
		}
	}
	return nil
}

// checkFormat returns an error if the change makes the tree unreadable for this version: a later version has
// converted it, or a snapshot is being restored over it.
func (s *Server) checkFormat(c store.Change) error {
	for i := range c.Events {
		if e := &c.Events[i]; e.Key == record.MetaKey && !e.Delete {
			if _, err := s.replica.CheckFormat(e.Value); !errors.Is(err, replica.ErrFormat) {
				return err
			}
		}
	}
	return nil
}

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
