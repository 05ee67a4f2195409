package zkserver

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

// This file decides whether clients are served. step collects the facts, lets package serving compute the next state,
// and suspends or resumes the components accordingly. The probes call it with their outcomes, and the watchdog calls it
// on a timer.

// servingState holds the server's serving.State, and those of its inputs that no other component owns.
type servingState struct {
	// mu serializes Server.step, so that the components always follow the latest state. Readers do not take it.
	mu sync.Mutex
	// current is never nil. After New, only Server.step replaces it.
	current atomic.Pointer[serving.State]
	// unleased is serving.Facts.Unleased in nanoseconds. Only the watchdog writes it.
	unleased atomic.Int64
	withheld atomicError // see Server.Withhold
	aside    atomicError // see Server.StepAside
}

func (st *servingState) mode() serving.Mode { return st.current.Load().Mode }

// facts collects the inputs of the next decision. It takes no lock that is held during I/O, so it works even if the
// rest of the server hangs.
func (s *Server) facts() serving.Facts {
	return serving.Facts{
		Tick:        s.cfg.TickTime,
		Silence:     s.probes.silence(),
		Unconfirmed: time.Since(s.confirmed.Time()),
		Unanswered:  s.probes.sinceAnswer(),
		Journal:     s.committer.JournalStall(),
		Unleased:    time.Duration(s.state.unleased.Load()),
		Probe:       s.probes.lastErr.get(),
		Lease:       s.sessions.Alive(),
		Slack:       s.slack(),
		Withheld:    s.state.withheld.get(),
		Aside:       s.state.aside.get(),
		Retired:     s.store.reason(),
		Copy:        s.replica.Source() != nil,
		Listening:   s.listeners.listening.Load() || !s.cfg.AwaitListener,
		Stopping:    s.listeners.stopped(),
	}
}

func (s *Server) duties() serving.Duties { return s.state.current.Load().Duties(s.facts()) }

// Suspended returns why the server has disconnected its clients. It is nil while they only have to wait.
func (s *Server) Suspended() error { return s.state.current.Load().Why }

// step is the only function that changes whether clients are served.
func (s *Server) step(e serving.Event) {
	s.state.mu.Lock()
	old, f := *s.state.current.Load(), s.facts()
	next := old.Next(e, f)
	s.outages.update(next.Mode, max(f.Journal, f.Silence), s.limits.Stale)
	if next.Mode == serving.Open && old.Mode != serving.Open {
		s.sessions.Refresh() // before they age again
	}
	s.state.current.Store(&next)
	s.applyDuties(next.Duties(f))
	s.state.mu.Unlock()
	s.logStep(old, next, f) // last, because the log may be on the disk that hangs
}

// applyDuties suspends or resumes the components as d requires. It is idempotent.
func (s *Server) applyDuties(d serving.Duties) {
	if d.AcceptsForwardedWrites {
		s.relay.Resume()
	} else {
		s.relay.Suspend()
	}
	if d.AdmitsClients {
		s.hub.Resume()
	} else {
		s.hub.Suspend()
	}
	s.sessions.SetSteppedAside(d.ShedsClients)
}

func (s *Server) logStep(old, next serving.State, f serving.Facts) {
	switch {
	case next.Aside && !old.Aside:
		s.log.Warn().Err(f.Aside).Msg("clients are asked to move to the other servers")
	case old.Aside && !next.Aside:
		s.log.Info().Msg("clients are no longer asked to move")
	}
	switch {
	case next.Mode == old.Mode, next.Mode == serving.Closed:
	case next.Mode == serving.Open:
		s.log.Info().Msg("clients are served again")
	case old.Mode != serving.Open:
	case next.Mode == serving.Copy:
		s.log.Info().Msg("this is a copy of a ZooKeeper's tree: no client is served")
	default:
		s.log.Error().Err(next.Why).Msg("clients are sent away")
	}
}

// watchdog disconnects the clients when the server is stuck. It never calls the store or the disk, so it
// works even if those calls do not return.
func (s *Server) watchdog() {
	interval := min(probeInterval, s.cfg.TickTime/4) / 2
	for wait(s.ctx, interval) {
		s.state.unleased.Add(int64(interval)) // counted in rounds, so that a pause of this process adds nothing
		if s.sessions.Alive() == nil {
			s.state.unleased.Store(0)
		}
		s.step(serving.Tick)
	}
}

// Delays returns for how long the process has paused lately, and for how long the store has been slow.
func (s *Server) Delays() (process, store time.Duration) {
	return s.outages.pauses.Total(), max(s.probes.delays.Total(), min(s.probes.silence(), s.limits.Stale))
}

// atomicError holds an error or nil. It is safe for concurrent use, and takes no lock.
type atomicError struct{ err atomic.Pointer[error] }

func (h *atomicError) get() error {
	if err := h.err.Load(); err != nil {
		return *err
	}
	return nil
}

func (h *atomicError) set(err error) {
	if err == nil {
		h.err.Store(nil)
		return
	}
	h.err.Store(&err)
}

// every calls do at the interval until Close. It skips the calls while clients are not served.
func (s *Server) every(interval time.Duration, do func()) {
	for wait(s.ctx, interval) {
		if s.Health() == nil {
			do()
		}
	}
}

// retryPause waits between two attempts at work that is not urgent: for a second, and then for as long as the server is
// suspended. It returns false if the server is closed.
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
