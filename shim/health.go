package shim

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/duration"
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
	if s.aside.get() != nil {
		s.sessions.Resign()
	}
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
