package replica

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// sessionData is the part of a tree other than its znodes: the sessions, the creators of the noted ephemeral znodes
// that exist (arrivals), and the reasons why others are gone (departures).
type sessionData struct {
	sessions   map[znode.SessionID]*record.Session
	arrivals   map[record.Ephemeral]*record.Arrival
	departures map[record.Ephemeral]*record.Departure
}

func newSessionData() sessionData {
	return sessionData{map[znode.SessionID]*record.Session{}, map[record.Ephemeral]*record.Arrival{}, map[record.Ephemeral]*record.Departure{}}
}

// set applies a change to a session, an arrival or a departure. If the change sets a departure, set returns it,
// completed with the owner's details from the arrival.
func (s *sessionData) set(c *record.Change) *record.Departure {
	e := c.Ephemeral()
	switch c.Kind {
	case record.SessionSet:
		s.sessions[c.ID] = c.Session
	case record.SessionEnded:
		delete(s.sessions, c.ID)
	case record.ArrivalSet:
		s.arrivals[e] = c.Arrival
		// A znode can be deleted and created again within one millisecond. Its departure is dropped only if both
		// happened in the same transaction, because then it was never gone.
		if d := s.departures[e]; d != nil && d.Czxid == c.Arrival.Czxid {
			delete(s.departures, e)
		}
	case record.DepartureSet:
		d := *c.Departure
		if a := s.arrivals[e]; a != nil {
			d.Complete(a)
			delete(s.arrivals, e)
		}
		s.departures[e] = &d
		return &d
	default:
		delete(s.departures, e)
	}
	return nil
}
