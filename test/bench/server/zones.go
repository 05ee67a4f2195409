package server

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// Zones puts the servers of a quorum on machines of their own. Each client is next to its server. The zero value is
// loopback with the machine's own disk; any other needs root.
type Zones struct {
	RoundTrip time.Duration // is added between the servers
	Fsync     time.Duration // is added to each fsync
}

// run calls start with the places for a quorum, which last until the quorum stops.
func (z Zones) run(start func([]peer.Place) (*Server, error)) (s *Server, err error) {
	if z == (Zones{}) {
		return start(nil)
	}
	places, remove, err := z.build()
	if err == nil {
		s, err = start(places)
	}
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	stop := s.stop
	s.stop = func() error { return errors.Join(stop(), remove()) }
	return s, nil
}
