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

const (
	// loadTimeout bounds the loading of the whole tree.
	loadTimeout = 5 * time.Minute
	// maxPause is the longest wait before the stream is asked for again: clients
	// are served again when it flows.
	maxPause = 200 * time.Millisecond
)

// follow brings every change of the store to the replica, until Close.
func (s *Server) follow() {
	pause := time.Duration(0)
	for {
		began := time.Now()
		var foreign error
		err := s.store.Watch(s.ctx, s.replica.Seen()+1, func(c store.Change) error {
			if foreign = cmp.Or(s.store.reason(), s.readable(c)); foreign != nil {
				return foreign
			}
			return s.committer.Apply(c)
		})
		if s.ctx.Err() != nil {
			return
		}
		if foreign == nil && pause < maxPause { // else it has been said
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
				foreign = err
			case errors.Is(err, ErrDamaged):
				s.checks.request()
				wait(s.ctx, minCheckDelay)
			}
		}
		if errors.Is(foreign, record.ErrRestoring) && s.replica.Source() != nil {
			foreign = s.awaitCopy()
		}
		if foreign != nil {
			s.retire(foreign)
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

// reload makes up for changes that the store no longer has.
func (s *Server) reload() error {
	ctx, cancel := context.WithTimeout(s.ctx, loadTimeout)
	defer cancel()
	if err := s.checkContinuity(ctx); err != nil {
		s.log.Error().Err(err).Msg("the tree is not loaded again")
		return err
	}
	all, err := s.load(ctx)
	if err != nil {
		if !errors.Is(err, record.ErrRestoring) { // which is expected, or the reason to retire
			s.log.Error().Err(err).Msg("the tree could not be loaded")
		}
		return err
	}
	s.committer.Load(all)
	s.log.Info().Int64("revision", int64(s.replica.Revision())).Msg("the tree was loaded again")
	return nil
}

// awaitCopy loads the tree, which is a copy that is being made anew, as soon as it is there. The error says that this
// build cannot read it.
func (s *Server) awaitCopy() error {
	s.log.Info().Msg(serving.ErrCopying.Error())
	s.step(serving.CopyBegins)
	for wait(s.ctx, maxPause) {
		switch err := s.reload(); {
		case err == nil:
			s.step(serving.CopyEnds) // until the store has been asked
			return nil
		case errors.Is(err, record.ErrVersion), s.store.retired() != nil:
			return err
		}
	}
	return nil
}

// readable returns an error if the change makes the tree unreadable for this version: a later version has
// converted it, or a snapshot is being restored over it.
func (s *Server) readable(c store.Change) error {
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
