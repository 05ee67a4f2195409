package zkserver

import (
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

// facts takes no lock that is held during I/O, so it works even if the rest of the server hangs.
func (s *Server) facts() serving.Facts {
	return serving.Facts{
		Tick: s.cfg.TickTime, Silence: s.silence(), Unconfirmed: time.Since(s.confirmed.Time()),
		Unanswered: s.gauges.silence(), Journal: s.committer.JournalStall(), Unleased: time.Duration(s.unleased.Load()),
		Probe: s.probed.get(), Lease: s.sessions.Alive(), Slack: s.slack(),
		Withheld: s.withheld.get(), Aside: s.aside.get(), Retired: s.store.reason(),
		Copy: s.replica.Source() != nil, Listening: s.listening.Load() || !s.cfg.AwaitListener, Stopping: s.stopped(),
	}
}

func (s *Server) duties() serving.Duties { return s.state.Load().Duties(s.facts()) }

// Suspended returns why the server has disconnected its clients. It is nil while they only have to wait.
func (s *Server) Suspended() error { return s.state.Load().Why }

// step is the only function that changes whether clients are served.
func (s *Server) step(e serving.Event) {
	s.switching.Lock()
	old, f := *s.state.Load(), s.facts()
	next := old.Next(e, f)
	s.countOutage(next.Mode, max(f.Journal, f.Silence))
	if next.Mode == serving.Open && old.Mode != serving.Open {
		s.sessions.Refresh() // before they age again
	}
	s.state.Store(&next)
	s.perform(next.Duties(f))
	s.switching.Unlock()
	s.logStep(old, next, f) // last, because the log may be on the disk that hangs
}

// perform brings the parts in line with their duties. Repeating it changes nothing.
func (s *Server) perform(d serving.Duties) {
	if d.Relays {
		s.relay.Resume()
	} else {
		s.relay.Suspend()
	}
	if d.Admits {
		s.hub.Resume()
	} else {
		s.hub.Suspend()
	}
	s.sessions.StandAside(d.Sheds)
}

// countOutage keeps the record of outages. A long stall is one, too, although the clients stay connected.
func (s *Server) countOutage(mode serving.Mode, stall time.Duration) {
	switch now := time.Now(); {
	case mode == serving.Copy, mode == serving.Copying:
		s.gauges.away.standBy(now)
	case mode != serving.Open, stall >= s.limits.Stale:
		s.gauges.away.begin(now.Add(-stall), now)
	default:
		s.gauges.away.end(now)
	}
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
