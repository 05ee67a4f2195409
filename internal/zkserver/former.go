package zkserver

import (
	"slices"
	"strings"
	"time"
)

// formerCheckInterval is the time between two checks of the ZooKeeper that the tree has moved from.
const formerCheckInterval = 5 * time.Second

// watchFormer logs an error when the ZooKeeper servers that this quorum replaced are running again. Clients
// would find them at the old addresses, and see the data from before the move. It runs until Close.
func (s *Server) watchFormer() {
	if s.cfg.FormerRunning == nil {
		return
	}
	s.every(formerCheckInterval, func() {
		running := s.cfg.FormerRunning(s.ctx, s.replica.Former())
		s.mu.Lock()
		before := s.formerRunning
		s.formerRunning = running
		s.mu.Unlock()
		if len(running) > 0 && !slices.Equal(running, before) {
			s.log.Error().Msgf("the ZooKeeper that hquorum replaced is running again at %s: "+
				"its clients see stale data; stop it, and whatever started it",
				strings.Join(running, ", "))
		}
	})
}
