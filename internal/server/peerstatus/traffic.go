package peerstatus

import (
	"context"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
)

const trafficPath = "/traffic"

// countTraffic asks the other servers what their clients did.
func (c *Collector) countTraffic(ctx context.Context) {
	answers := askAll[hbasemodel.Traffic](ctx, c, trafficPath)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.traffic = answers
}

// AddTraffic implements monitor.PeerStatus.
func (c *Collector) AddTraffic(t *hbasemodel.Traffic) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.traffic)) {
		other := c.traffic[name]
		t.Misses, t.Refused = append(t.Misses, other.Misses...), append(t.Refused, other.Refused...)
		t.Rejections = append(t.Rejections, other.Rejections...)
		t.Logins = append(t.Logins, other.Logins...)
		for _, o := range other.Openings {
			same := func(known hbasemodel.AddressCount) bool { return known.Address == o.Address }
			if i := slices.IndexFunc(t.Openings, same); i >= 0 {
				t.Openings[i].Count += o.Count
			} else {
				t.Openings = append(t.Openings, o)
			}
		}
	}
}
