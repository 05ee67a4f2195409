package zkserver

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

// This file probes the store. A probe reads the store's current revision, and waits for the replica to reach it. A
// successful probe proves that the replica was current when the probe began.

const (
	// probeInterval is the time between two probes. awayInterval replaces it while the server is suspended and the
	// probes fail at once.
	probeInterval = 500 * time.Millisecond
	awayInterval  = 100 * time.Millisecond
	// maxProbes limits the probes in flight, in case the store ignores their deadlines.
	maxProbes = 64
)

// probeState holds what the probes have found out about the store. All its fields can be read at any time.
type probeState struct {
	// After New, only the goroutine of monitorStore writes these three fields.
	lastErr     atomicError               // the outcome of the last probe
	answeredAt  atomic.Pointer[time.Time] // when a probe last succeeded, or else when the tree was loaded
	silentSince atomic.Pointer[time.Time] // when the first probe after the last answer began, or nil

	lag    atomic.Int64    // how long the last probe waited for the replica, in nanoseconds
	delays timeouts.Delays // how long the store took to answer
}

// recordAnswer records that the store has answered just now.
func (p *probeState) recordAnswer() {
	now := time.Now()
	p.answeredAt.Store(&now)
}

// sinceAnswer returns the time since the last recordAnswer.
func (p *probeState) sinceAnswer() time.Duration { return time.Since(*p.answeredAt.Load()) }

// silence returns how long the store has not answered. It counts from a probe rather than from the last answer, so a
// pause of this process is not blamed on the store.
func (p *probeState) silence() time.Duration {
	if since := p.silentSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// monitorStore probes the store until Close. A probe does not wait for the earlier ones, and does not replace them:
// it may reach another member of the store, and they may only be slow.
func (s *Server) monitorStore() {
	outcomes, pending := make(chan error, maxProbes), 0
	start := func(timeout time.Duration) {
		if pending < maxProbes {
			pending++
			s.running.Go(func() { outcomes <- s.probe(timeout) })
		}
	}
	var confirmed, probedAt, diagnosedAt time.Time
	next := time.NewTimer(0)
	defer next.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case err := <-outcomes:
			pending--
			if s.ctx.Err() != nil || s.store.retired() != nil {
				return
			}
			s.handleProbe(err)
			if pending == 0 && s.Suspended() != nil {
				next.Reset(min(awayInterval, s.cfg.TickTime/4))
			}
		case <-next.C:
			// A write is an answer, too. During a copy the store answers, but the tree does not follow it.
			copying := s.state.mode() == serving.Copying
			if now := s.confirmed.Time(); copying || now.After(confirmed) {
				confirmed = now
				s.endSilence()
			}
			due := pending == 0 || time.Since(probedAt) >= probeInterval // a short tick must not flood a slow store
			if due && !copying {
				probedAt = time.Now()
				s.probes.silentSince.CompareAndSwap(nil, new(probedAt))
				start(2*s.limits.Request + s.slack())
				// While answers are late, an extra probe gives up early, because its error names the cause.
				if pending > 1 && probedAt.Sub(diagnosedAt) >= timeouts.Tick {
					diagnosedAt = probedAt
					start(timeouts.Tick)
				}
			}
			next.Reset(min(probeInterval, s.cfg.TickTime/4))
		}
	}
}

// handleProbe admits clients as soon as the store answers. It disconnects them when the store has been silent for too
// long, or has refused connections for half a tick.
func (s *Server) handleProbe(err error) {
	if s.state.mode() == serving.Copying {
		return
	}
	s.probes.lastErr.set(err)
	if err != nil {
		s.step(serving.Failed)
		return
	}
	s.probes.delays.Observe(s.probes.silence()) // earlier probes may have been lost
	s.endSilence()
	s.probes.recordAnswer()
	s.step(serving.Answered)
}

// probe confirms that the replica has everything that the store holds now.
func (s *Server) probe(timeout time.Duration) error {
	probedAt := time.Now()
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	verified := make(chan error, 1) // concurrently, because each takes a round trip
	go func() { verified <- s.verifyHead(ctx) }()
	err := s.catchUpWithStore(ctx)
	err = cmp.Or(err, <-verified)
	if err == nil {
		s.confirmed.Advance(probedAt)
		s.probes.delays.Observe(time.Since(probedAt))
	}
	return err
}

// catchUpWithStore waits for the replica, and measures its lag.
func (s *Server) catchUpWithStore(ctx context.Context) error {
	rev, err := s.store.Sync(ctx)
	if err != nil {
		return err
	}
	syncedAt := time.Now()
	err = s.replica.Wait(ctx, rev)
	s.probes.lag.Store(int64(time.Since(syncedAt)))
	return err
}

// slack returns by how much slow disks now extend the limits on silence and on requests.
func (s *Server) slack() time.Duration { return s.limits.Slack(s.cfg.Flush()) }

// endSilence records that the replica is following the store.
func (s *Server) endSilence() {
	lagged := s.probes.silence() >= s.limits.Silence
	s.probes.silentSince.Store(nil)
	if lagged {
		s.sessions.RenewSoon()
	}
}
