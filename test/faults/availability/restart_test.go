//go:build linux

package availability

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// eachSetup runs a test for each way to run hquorum.
func eachSetup(t *testing.T, test func(t *testing.T, q *site)) {
	t.Parallel()
	for _, s := range []setup{single, members, etcds} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			test(t, s.open(t))
		})
	}
}

func TestRestartOnSlowDisk(t *testing.T) {
	suite.In(t, suite.Availability)
	eachSetup(t, func(t *testing.T, q *site) {
		s := q.servers[0]
		check(t, s.restart(func(p *peer.Process) error {
			defer s.disk.Slow(1100*time.Millisecond, 1300*time.Millisecond)
			return terminate(p)
		}))
		if len(q.servers) > 1 && !q.external() { // beside two fast members, it would step aside
			q.servers[1].disk.Slow(1100*time.Millisecond, 1300*time.Millisecond)
		}
		began := time.Now()
		check(t, errors.Join(s.ready(), expectDelays(q.servers, 0)))
		t.Logf("it serves after %v", time.Since(began))
		atMost(t, "exits", int(s.exits.Load()), 0)
	})
}

// stopAndRepair checks that SIGTERM ends every server, with any exit code, and that all serve again after a repair.
func (q *site) stopAndRepair(repair func(*server) error) {
	check(q.t, each(q.servers, func(s *server) error {
		return s.restart(func(p *peer.Process) error {
			if !p.Alive() {
				return fmt.Errorf("before SIGTERM, %s has %s", p.Name, p.Death())
			}
			began, err := time.Now(), terminate(p)
			q.t.Logf("%s ended after %v: %v", p.Name, time.Since(began), err)
			if errors.Is(err, peer.ErrStillRunning) {
				return err
			}
			return repair(s)
		})
	}))
	check(q.t, each(q.servers, (*server).ready))
}

func TestStopOnStalledDisk(t *testing.T) {
	suite.In(t, suite.Availability)
	eachSetup(t, func(t *testing.T, q *site) {
		c := q.connect()
		check(t, each(q.servers, func(s *server) error {
			s.disk.Stalled.Store(true)
			return expectDelays([]*server{s}, 5*time.Second)
		}))
		q.stopAndRepair(func(s *server) error {
			s.disk.Stalled.Store(false)
			return nil
		})
		check(t, c.awaitServed(new(outcome)))
	})
}

func TestStopOnFullDisk(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	for _, s := range []setup{single, members} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			q := s.open(t)
			peer.Need(t, shrinkDisks(q.servers, smallDisk))
			c := q.connect()
			check(t, keepFull(q, q.servers, defaultLength))
			q.stopAndRepair((*server).free)
			check(t, c.awaitServed(new(outcome)))
		})
	}
}
