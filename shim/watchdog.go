package shim

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/shim/store"
)

// watchdog disconnects the clients when the server is stuck. It never calls the store or the disk, so it
// works even if those calls do not return.
func (s *Server) watchdog() {
	interval := min(probeInterval, s.cfg.TickTime/4) / 2
	var unleased time.Duration // counted in rounds, so that a pause of this process adds nothing
	for wait(s.ctx, interval) {
		unleased += interval
		if s.sessions.Alive() == nil {
			unleased = 0
		}
		if err := s.stuck(unleased); err != nil && s.health.get() == nil {
			s.suspend(err)
		}
		s.countHolding()
	}
}

// stuck returns why the server should no longer hold its clients, or nil. unleased is the time since its lease ended.
func (s *Server) stuck(unleased time.Duration) error {
	switch {
	case s.lagging():
		return s.away()
	case s.committer.JournalStall() >= s.limits.Silence,
		unleased >= s.limits.Silence,
		errors.Is(s.sessions.Alive(), store.ErrNoSpace):
		return s.obstacle()
	case s.stopped(): // its clients have to move anyway
		return s.doubt()
	}
	return s.excluded()
}

// excluded returns why the program around the server keeps clients away from it, or nil.
func (s *Server) excluded() error { return cmp.Or(s.withheld.get(), s.aside.get()) }

// withdrawn reports whether the server should leave its sessions to the others.
func (s *Server) withdrawn() bool { return s.lagging() || s.excluded() != nil }

// delays implements parts.Parts.Delays.
func (s *Server) delays() (process, store time.Duration) {
	return s.pauses.Total(), max(s.waits.Total(), min(s.silence(), s.limits.Stale))
}

// obstacle returns why the server cannot serve even if the store answers, or nil.
func (s *Server) obstacle() error {
	if silence := s.committer.JournalStall(); silence >= s.limits.Stale {
		return fmt.Errorf("the disk of the journal has not answered for %v", silence.Round(time.Second))
	}
	return cmp.Or(s.excluded(), s.sessions.Alive())
}

// doubt returns why the server cannot vouch for its answers at the moment, or nil.
func (s *Server) doubt() error {
	if !s.confirmed.Covers(time.Now().Add(-s.limits.Stale)) {
		return s.away()
	}
	return s.obstacle()
}

// stalledSince returns since when the server has been waiting for the store or the journal, or the current
// time if it is waiting for neither.
func (s *Server) stalledSince() time.Time {
	return time.Now().Add(-max(s.committer.JournalStall(), s.silence()))
}

// countHolding counts a long wait as an outage, even though the clients stay connected.
func (s *Server) countHolding() {
	s.switching.Lock()
	defer s.switching.Unlock()
	switch since := s.stalledSince(); {
	case s.health.get() != nil:
	case time.Since(since) >= s.limits.Stale:
		s.gauges.away.begin(since, time.Now())
	default:
		s.gauges.away.end(time.Now())
	}
}
