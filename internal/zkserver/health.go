package zkserver

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

// health holds an error, or nil, without a lock.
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
		if s.Suspended() == nil {
			return true
		}
	}
	return false
}

// Current returns nil while the tree that this server shows keeps following the store, even if it is a copy. Otherwise
// it returns Health's error. On slow disks, the tree may lag by more than Health allows.
func (s *Server) Current() error {
	if err := s.duties().Serving; !errors.Is(err, serving.ErrCopy) {
		return err
	}
	return nil
}
