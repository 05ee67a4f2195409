package server

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// Zones puts each server of a quorum on its own simulated machine, with its clients next to it. The zero value uses
// loopback and this machine's disk. Any other value needs root.
type Zones struct {
	RoundTrip time.Duration // is added between the servers
	Fsync     time.Duration // is added to each fsync
}

// run calls start with the machines for a quorum. They are removed when the quorum stops.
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
