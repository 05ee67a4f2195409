package external

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// diskInterval is the time between two scrapes while reads are slow.
const diskInterval = time.Second

// disk is what a member's metrics have shown of its disk since reads became slow. They count only finished flushes, so
// a disk that hangs shows as one that finishes none.
type disk struct {
	last    gauges
	slowest time.Duration // the longest mean flush between two scrapes
	worked  time.Time     // when it was last seen to have finished one
}

// after returns d with what follows from a scrape.
func (d disk) after(g gauges, now time.Time) disk {
	if g.id == "" {
		return d
	}
	// A commit of the database takes two flushes.
	flushes := g.flushes - d.last.flushes + 2*(g.commits-d.last.commits)
	seconds := g.flushSeconds - d.last.flushSeconds + g.commitSeconds - d.last.commitSeconds
	if g.id == d.last.id && flushes > 0 { // behind a load balancer, it may be another member's
		d.slowest, d.worked = max(d.slowest, time.Duration(seconds/flushes*float64(time.Second))), now
	}
	d.last = g
	return d
}

// followDisk scrapes a member's metrics if no endpoint answers reads quickly.
func (m *monitor) followDisk(e *endpoint, scrape func() gauges) {
	m.mu.Lock()
	d, quick := e.disk, slices.ContainsFunc(m.endpoints, func(e *endpoint) bool {
		return e.works(time.Now()) && e.latency < timeouts.Slow
	})
	m.mu.Unlock()
	if quick {
		d = disk{}
	} else {
		d = d.after(scrape(), time.Now())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e.disk = d
	m.flush.Store(int64(slowestFlush(m.endpoints, time.Now())))
}

// slowestFlush returns the longest flush among the members whose disks work, or 0 unless those are a majority.
func slowestFlush(all []*endpoint, now time.Time) (slowest time.Duration) {
	working := without(all, func(e *endpoint) bool { return now.Sub(e.disk.worked) >= timeouts.Stuck })
	if len(working) < majority(len(all)) {
		return 0
	}
	for _, e := range working {
		slowest = max(slowest, e.disk.slowest)
	}
	return slowest
}
