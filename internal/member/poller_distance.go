package member

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// Distance returns the round trip to the nearest members that make a majority with this one, or 0 if it is unknown.
// It is quick.
func (p *Poller) Distance() time.Duration { return time.Duration(p.distance.Load()) }

// measure takes a round of greetings into account. The fastest round counts, because load only ever adds time. It ages
// within minutes, so that a network may become slower.
func (p *Poller) measure(self *bootstrap.Handshake, others []bootstrap.Reply) {
	var trips []time.Duration
	for _, r := range others {
		if r.NotIn(self.Quorum) == "" {
			trips = append(trips, r.Took)
		}
	}
	needed := len(self.Members) / 2
	if needed == 0 || len(trips) < needed {
		return
	}
	slices.Sort(trips)
	before := cmp.Or(p.Distance(), trips[needed-1])
	p.distance.Store(int64(min(trips[needed-1], before+before/256)))
}
