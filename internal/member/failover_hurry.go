package member

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

// hurryElection makes a member without a leader ask for votes sooner than raft's election timeout would. Call it on evidence
// that an election can succeed now. Each attempt ends the one before, which may only be slow, so hurryElection makes just
// three, and then leaves raft time for an undisturbed one. It returns after that, or as soon as there is a leader.
func hurryElection(ctx context.Context, s *embedded.Server) {
	elected := s.LeaderChanged()
	leaderless := func(d time.Duration) bool {
		select {
		case <-time.After(d):
			return s.Leader() == ""
		case <-elected:
		case <-s.Stopped():
		case <-ctx.Done():
		}
		return false
	}
	for d := timeouts.Election / 16; d <= timeouts.Election/4; d *= 2 {
		if !leaderless(d + rand.N(d)) { // at random, so that the members do not split the vote
			return
		}
		s.PreVote(ctx)
	}
	leaderless(2 * timeouts.Election)
}
