package zkserver

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

const (
	// presenceInterval is the time between two checks of which clients are connected.
	presenceInterval = 500 * time.Millisecond
	// absenceTimeout is how long a client without a connection must be silent to count as disconnected. A
	// client that switches servers is back sooner.
	absenceTimeout = time.Second
)

// updateArrivals records in the arrivals of noted znodes whether this server's clients are connected, which
// the other servers cannot see. It runs until Close.
func (s *Server) updateArrivals() {
	if s.cfg.Noted == nil {
		return
	}
	s.every(presenceInterval, func() {
		for _, r := range s.outdatedArrivals() {
			s.committer.Do(s.ctx, r) // the next round retries
		}
	})
}

// outdatedArrivals returns the requests that correct outdated arrivals, in a fixed order.
func (s *Server) outdatedArrivals() []tree.Request {
	var outdated []tree.Request
	s.replica.View(func(v *replica.View) {
		for ephemeral, a := range v.Arrivals() {
			client, ours := s.sessions.Info(ephemeral.Session)
			rec := v.Session(ephemeral.Session)
			if !ours || rec == nil || rec.Server != s.cfg.ID {
				continue
			}
			shim := a.Server
			switch {
			case client.Connected:
				shim = s.cfg.ID
			case client.Heard >= absenceTimeout:
				shim = ""
			}
			if shim != a.Server {
				corrected := *a
				corrected.Server = shim
				r := internalRequest(tree.SetArrival{Ephemeral: ephemeral, Arrival: corrected})
				r.Epoch = rec.Epoch // the request fails if the session has moved by then
				outdated = append(outdated, r)
			}
		}
	})
	slices.SortFunc(outdated, func(a, b tree.Request) int {
		return a.Op.(tree.SetArrival).Ephemeral.Compare(b.Op.(tree.SetArrival).Ephemeral)
	})
	return outdated
}
