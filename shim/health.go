package shim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/shim/store"
)

// health is whether clients are served.
type health struct{ err atomic.Pointer[error] }

func (h *health) get() error {
	if err := h.err.Load(); err != nil {
		return *err
	}
	return nil
}

func (h *health) set(err error) {
	if err == nil {
		h.err.Store(nil)
		return
	}
	h.err.Store(&err)
}

// The times between two questions to the store: while it answers, and while it
// does not.
const (
	probeInterval = 500 * time.Millisecond
	awayInterval  = 100 * time.Millisecond
)

// monitorStore asks the store for a sign of life every now and then, and waits for
// the replica to show what it says. When the store has been silent for two ticks,
// as long as the next leader may take to be elected, or has refused connections for half a tick,
// or if the other servers may take this one for dead, the clients are sent away. They may come back
// as soon as it answers.
func (s *Server) monitorStore() {
	tick := s.cfg.TickTime
	last := time.Now() // when the last question was asked that was answered
	for {
		pause := probeInterval
		if s.health.get() != nil {
			pause = awayInterval
		}
		if !wait(s.ctx, min(pause, tick/4)) {
			return
		}
		if errors.Is(s.Health(), errCopying) { // the store answers, and the tree does not follow
			s.confirm()
			last = time.Now()
			continue
		}
		asked, patience := time.Now(), 2*tick
		s.unconfirmed.CompareAndSwap(nil, &asked)
		err := s.probe(last.Add(patience))
		if err == nil {
			s.confirm()
			if err := s.stuck(); err != nil {
				s.suspend(err)
				continue
			}
		}
		switch {
		case s.ctx.Err() != nil, s.store.retired() != nil:
			return
		case err == nil && s.Health() == nil && s.replica.Source() != nil: // it goes back to a ZooKeeper
			s.suspend(errCopy)
			continue
		case err == nil:
			last = asked
			s.gauges.heard()
			s.serveAgain()
			continue
		case errors.Is(err, store.ErrUnreachable):
			patience = tick / 2
		}
		if away := time.Since(last); away >= patience {
			s.suspend(&awayError{away.Round(time.Second), err})
		}
	}
}

// awayError says for how long the store has been out of reach, and why.
type awayError struct {
	lasted time.Duration
	cause  error
}

func (e *awayError) Error() string {
	var worded interface{ Lasting(time.Duration) string }
	if errors.As(e.cause, &worded) {
		return worded.Lasting(e.lasted)
	}
	return fmt.Sprintf("the store has been out of reach for %s: %v", duration.Text(e.lasted), e.cause)
}

func (e *awayError) Unwrap() error { return e.cause }

// probe returns nil when the replica shows what the store holds. It gives up by
// the time named, if that is to come, else after half a tick. So does the question
// alone: the next one may go to another member of the store.
func (s *Server) probe(by time.Time) error {
	soon := time.Now().Add(s.cfg.TickTime / 2)
	if by.Before(time.Now()) {
		by = soon
	}
	ctx, cancel := context.WithDeadline(s.ctx, by)
	defer cancel()
	rev, err := s.ask(ctx, soon)
	if err != nil {
		return err
	}
	told := time.Now()
	err = s.replica.Wait(ctx, rev)
	s.gauges.lag.Store(int64(time.Since(told)))
	if err == nil {
		err = s.checksums.VerifyHead(ctx, s.replica.Wait)
	}
	if errors.Is(err, ErrDamaged) {
		s.checkSoon()
	}
	return err
}

func (s *Server) ask(ctx context.Context, by time.Time) (store.Revision, error) {
	ctx, cancel := context.WithDeadline(ctx, by)
	defer cancel()
	return s.store.Sync(ctx)
}

// every does something again and again, while clients are served, until Close.
func (s *Server) every(interval time.Duration, do func()) {
	for wait(s.ctx, interval) {
		if s.Health() == nil {
			do()
		}
	}
}

// retryPause waits for a second, and while the store is out of reach, between two attempts at
// what can be done later; false: the server is closed.
func (s *Server) retryPause() bool {
	for wait(s.ctx, time.Second) {
		if s.health.get() == nil {
			return true
		}
	}
	return false
}

func (s *Server) suspend(why error) {
	s.switching.Lock()
	served := s.health.get() == nil
	if errors.Is(why, errCopy) || errors.Is(why, errCopying) {
		s.gauges.away.standBy(time.Now())
	} else {
		s.gauges.away.begin(s.stalledSince(), time.Now())
	}
	s.health.set(cmp.Or(s.store.reason(), why))
	s.hub.Suspend()
	s.relay.Suspend()
	s.switching.Unlock()
	switch { // last, because the log may be on the disk that hangs
	case errors.Is(why, errCopy):
		s.log.Info().Msg("this is a copy of a ZooKeeper's tree: no client is served")
	case served:
		s.log.Error().Err(why).Msg("clients are sent away")
	}
}

// errCopy is the health of a server whose tree is a copy.
var errCopy = errors.New("the tree is a copy of a ZooKeeper's, which serves its clients")

// errCopying is its health while the copy is made anew.
var errCopying = errors.New("the ZooKeeper's tree is being copied again")

// Current returns nil while the tree that this server shows is up to date, be it that of a copy; else
// Health.
func (s *Server) Current() error {
	if err := s.Health(); !errors.Is(err, errCopy) {
		return err
	}
	return nil
}

func (s *Server) serveAgain() {
	if s.resume() {
		s.log.Info().Msg("clients are served again")
	}
}

// resume lets clients in again, and reports whether it did.
func (s *Server) resume() bool {
	s.switching.Lock()
	defer s.switching.Unlock()
	if s.health.get() == nil || s.store.retired() != nil {
		return false
	}
	if s.replica.Source() != nil {
		s.gauges.away.standBy(time.Now())
		s.health.set(errCopy)
		return false
	}
	s.gauges.away.end(time.Now())
	s.sessions.Refresh()
	s.health.set(nil)
	s.relay.Resume()
	s.hub.Resume()
	return true
}
