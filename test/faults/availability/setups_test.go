//go:build linux

package availability

import (
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// eachSetup runs a test for each way to run hquorum.
func eachSetup(t *testing.T, test func(t *testing.T, q *site, run program)) {
	t.Parallel()
	for name, setup := range map[string]struct {
		servers int
		run     program
	}{"one": {1, embedded}, "three": {3, embedded}, "etcd": {3, external}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newSite(t, setup.servers), setup.run)
		})
	}
}

// survive causes a trouble that must cost no session and no process.
func (c *clients) survive(what string, cause trouble, strength time.Duration) outcome {
	c.t.Helper()
	got, err := c.suffer(cause, strength)
	c.t.Logf("%s:\n%s\n%v", what, columns, got)
	check(c.t, err)
	atMost(c.t, what+": expired sessions", got.expired, 0)
	atMost(c.t, what+": exits", got.exits, 0)
	return got
}

func TestSlowDisksDropNobody(t *testing.T) {
	suite.In(t, suite.Availability)
	eachSetup(t, func(t *testing.T, q *site, run program) {
		c := q.start(run).connect()
		atMost(t, "disconnects", c.survive("slow", on(everyone, slowDisk), 400*time.Millisecond).disconnects, 0)
		atMost(t, "disconnects", c.survive("stalled", stallAll, 6*time.Second).disconnects, 0)
	})
}

// TestBesideRelease runs one or two members of 1.2.0 beside this build. Those may drop their clients.
func TestBesideRelease(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	released, err := peer.ReleasedHquorum(t.Context(), "9cd8f0a", nil)
	check(t, err)
	for old := 1; old <= 2; old++ {
		t.Run(fmt.Sprint(old), func(t *testing.T) {
			t.Parallel()
			c := newSite(t, 3).start(func(q *site, s *server) error {
				if s.index < old {
					return q.hquorum(s, peer.HquorumOptions{Binary: released})
				}
				return embedded(q, s)
			}).connect()
			c.survive("stalled disks", stallAll, 5*time.Second)
			c.survive("a killed leader", on(leader, kill), 5*time.Second)
			c.survive("a rolling restart", rollingRestart, 2*time.Second)
		})
	}
}
