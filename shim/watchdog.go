package shim

import (
	"cmp"
	"fmt"
	"time"
)

// watchdog disconnects the clients when the server is stuck. It never calls the store or the disk, so it
// works even if those calls do not return.
func (s *Server) watchdog() {
	for wait(s.ctx, min(probeInterval, s.cfg.TickTime/4)/2) {
		if err := s.stuck(); err != nil && s.health.get() == nil {
			s.suspend(err)
		}
	}
}

// stuck returns an error if the server's lease has run out, if its journal hangs, or if its tree is withheld.
func (s *Server) stuck() error {
	if silence := s.committer.JournalStall(); silence >= 2*s.cfg.TickTime {
		return fmt.Errorf("the disk of the journal has not answered for %v", silence.Round(time.Second))
	}
	return cmp.Or(s.withheld.get(), s.sessions.Alive())
}

// stalledSince returns since when the server has been waiting for the store or the journal, or the current
// time if it is waiting for neither.
func (s *Server) stalledSince() time.Time {
	since := time.Now().Add(-s.committer.JournalStall())
	if asked := s.unconfirmed.Load(); asked != nil && asked.Before(since) {
		return *asked
	}
	return since
}

// lagging reports whether the replica has not been seen to follow the store for two ticks.
func (s *Server) lagging() bool {
	since := s.unconfirmed.Load()
	return since != nil && time.Since(*since) >= 2*s.cfg.TickTime
}

// confirm records that the replica is following the store.
func (s *Server) confirm() {
	lagged := s.lagging()
	if s.unconfirmed.Store(nil); lagged {
		s.sessions.RenewSoon()
	}
}
