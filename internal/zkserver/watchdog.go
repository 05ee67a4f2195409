package zkserver

import (
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

// watchdog disconnects the clients when the server is stuck. It never calls the store or the disk, so it
// works even if those calls do not return.
func (s *Server) watchdog() {
	interval := min(probeInterval, s.cfg.TickTime/4) / 2
	for wait(s.ctx, interval) {
		s.unleased.Add(int64(interval)) // counted in rounds, so that a pause of this process adds nothing
		if s.sessions.Alive() == nil {
			s.unleased.Store(0)
		}
		s.step(serving.Tick)
	}
}

// Delays returns for how long the process has paused lately, and for how long the store has been slow.
func (s *Server) Delays() (process, store time.Duration) {
	return s.pauses.Total(), max(s.waits.Total(), min(s.silence(), s.limits.Stale))
}
