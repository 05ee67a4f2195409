package bootstrap

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

// agreeing returns the greetings of the voters that name the same leader as g, or like g none. g is among them if it
// votes. It returns nil unless they are a majority.
func (g *Handshake) agreeing(others []Reply) (voters []*Handshake) {
	all := append([]Reply{{Handshake: g}}, others...)
	for _, m := range g.Members {
		i := slices.IndexFunc(all, func(r Reply) bool {
			return r.HasData() && r.Quorum == g.Quorum && r.ID == m.ID && r.Leader == g.Leader
		})
		if i >= 0 && !m.Learner {
			voters = append(voters, all[i].Handshake)
		}
	}
	if 2*len(voters) <= g.Voters() {
		return nil
	}
	return voters
}

// Unopposed reports whether a majority names g as its leader. No other member had then been elected when they were
// greeted, because etcd forgets its leader before it sends a vote.
func (g *Handshake) Unopposed(others []Reply) bool {
	return g.Leader == g.ID && g.agreeing(others) != nil
}

// QuorumFlush returns the longest Flush among the disks that g's writes need: its own, the leader's, and those of the
// fastest majority. It returns 0 if slow disks would not explain a wait, because g is cut off or a database that it
// needs is locked.
func (g *Handshake) QuorumFlush(others []Reply) time.Duration {
	var flushes []time.Duration
	var needed time.Duration
	for _, voter := range g.agreeing(others) {
		flushes = append(flushes, voter.Flush)
		if voter == g || voter.ID == g.Leader {
			if voter.Condition().Has(membership.DatabaseLocked) {
				return 0
			}
			needed = max(needed, voter.Flush)
		}
	}
	if flushes == nil {
		return 0
	}
	slices.Sort(flushes)
	return max(needed, flushes[g.Voters()/2])
}
