package peerstatus

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/memberstatus"
)

// delays returns this server's recent delays.
func (c *Collector) delays() (d memberstatus.Delays) {
	d.Process, d.Store = c.o.Server.Delays()
	if c.poller.Quorum != nil {
		d.Disk = c.poller.Quorum.DiskDelays()
	}
	return d
}

// compareDelays leaves the clients and the leadership to the other servers while this one is clearly slower.
func (c *Collector) compareDelays(reports map[string]report) {
	var serving []memberstatus.Delays
	size := 1
	for _, m := range c.members() {
		if m.Self || m.Learner {
			continue
		}
		size++
		r := reports[m.Name]
		said := memberstatus.Evaluate(memberstatus.Evidence{Report: r.judged(0, false)})
		if r.Delays != nil && said.State == membership.Serving && !said.Has(membership.NoPort) {
			serving = append(serving, *r.Delays)
		}
	}
	why := c.race.Round(c.delays(), serving, size)
	c.o.Server.StepAside(why)
	if why != nil && c.poller.Quorum != nil {
		c.poller.Quorum.Resign()
	}
}

// unreached returns the servers that this one has been missing for a while.
func (c *Collector) unreached(now time.Time) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.others)) {
		if missed := c.others[name].missed; !missed.IsZero() && now.Sub(missed) > timeouts.Evidence {
			names = append(names, name)
		}
	}
	return names
}

// nameCuts marks each member that cannot reach another one, although both are up. Two such members cannot
// be part of one majority, so the quorum survives one failure less.
func (c *Collector) nameCuts(m *membership.Membership, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	steady := func(member membership.Member) bool {
		o := c.others[member.Name]
		return member.Up && o != nil && !member.Condition.Has(membership.MissedRound) && now.Sub(o.silent) > timeouts.Evidence
	}
	reduced := min(m.Survives, max(m.Survives-1, 0))
	for i, from := range m.Members {
		for _, to := range m.Members {
			if steady(from) && steady(to) && slices.Contains(c.others[from.Name].last.Unreached, to.Name) {
				m.Members[i].CutFrom = to.Name
				m.Survives = reduced
			}
		}
	}
}
