package probe

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file schedules the readings of the region check, the write check and the inspections.

// regionsPerSecond and serversPerSecond bound the average load that a check puts on HBase.
const regionsPerSecond, serversPerSecond = 2_000, 40

// schedule tracks the readings of one recurring check, of which at most one is in flight. A single reading proves
// nothing, because HBase changes while it is read. So a check reports only what two readings in a row agree on.
type schedule struct {
	busy        bool
	lastStartAt time.Time // of the last reading
	// needsRecheck means that the last reading needs to be confirmed soon.
	needsRecheck bool
}

// checkInterval returns the time between two readings. It grows with the size of the cluster, and is never below least.
func (c *cluster) checkInterval(least time.Duration) time.Duration {
	return max(least, time.Duration(max(c.regionCheck.rows, c.writes.regions))*time.Second/regionsPerSecond,
		time.Duration(len(c.targets))*time.Second/serversPerSecond)
}

// startDueChecks starts a reading of the write check and of the region check, each if it is due.
func (p *Prober) startDueChecks(ctx context.Context, c *cluster, due func(*schedule) bool) {
	if s := &c.writes.schedule; !s.busy && due(s) {
		p.startReading(ctx, s, p.writesReading(c))
	}
	if s, reopened := &c.regionCheck.schedule, p.metaReopened(c); !s.busy && (due(s) || reopened) {
		c.writes.needsRecheck = c.writes.needsRecheck || reopened // the servers' reports predate the reopening
		p.startReading(ctx, s, p.regionReading(c))
	}
}

// checkOnce takes one reading of each check, and a second one where the first needs to be confirmed.
func (p *Prober) checkOnce(ctx context.Context, clusters []*cluster) {
	read := func(due func(*schedule) bool) {
		start := time.Now()
		once := func(s *schedule) bool { return s.lastStartAt.Before(start) && due(s) }
		for more := true; more; more = p.awaitResult(ctx) {
			for _, c := range clusters {
				p.startDueChecks(ctx, c, once)
				p.inspectDue(ctx, c, maxInspections, once)
			}
		}
	}
	read(func(*schedule) bool { return true })
	doubtful := func(c *cluster) bool {
		suspect := func(t *target) bool { return t.inspectionSchedule.needsRecheck }
		return c.regionCheck.needsRecheck || c.writes.needsRecheck ||
			slices.ContainsFunc(slices.Collect(maps.Values(c.targets)), suspect)
	}
	if slices.ContainsFunc(clusters, doubtful) && timeouts.Sleep(ctx, p.deadline) == nil {
		read(func(s *schedule) bool { return s.needsRecheck })
	}
	for _, c := range clusters {
		if ctx.Err() != nil && (c.regionCheck.needsRecheck || c.regionCheck.busy) {
			c.regionCheck.unreadReason, c.changed = cmp.Or(c.regionCheck.unreadReason, noTimeLeft), true
		}
		for _, t := range c.targets {
			c.noteIncompleteInspection(t)
		}
		c.findOverdue(p.deadline)
	}
}

// noteIncompleteInspection records what Once had no time to find out about a server.
func (c *cluster) noteIncompleteInspection(t *target) {
	i := &t.inspection
	if t.inspectionSchedule.busy ||
		t.web != nil && t.isResponsive() && c.regionCheck.open != nil && t.inspectionSchedule.lastStartAt.IsZero() {
		i.omitted = cmp.Or(i.omitted, noTimeLeft)
	} else if i.tooBusy.value+i.failed.value > 0 {
		i.omitted = cmp.Or(i.omitted, errNeedsMoreReadings.Error())
	}
	c.changed = true
}

// A reading is one run of a check or an inspection. It calls HBase, and returns a function that records the result in
// the Prober's goroutine.
type reading func(context.Context) (record func())

// startReading runs a reading in its own goroutine. It does nothing if read is nil.
func (p *Prober) startReading(ctx context.Context, s *schedule, read reading) {
	if read == nil {
		return
	}
	*s = schedule{busy: true, lastStartAt: time.Now()}
	p.inFlight++
	p.visits.Go(ctx, func() {
		defer supervisor.Within(ctx, maxVisitTime)()
		record := read(ctx)
		p.deliver(ctx, func() {
			s.busy = false
			record()
		})
	})
}

// forEachServer runs call for each of n servers, with bounded concurrency. If they are slow, it skips the remaining
// ones. It never cancels a call, because that would close a connection that a visit may be using.
func (p *Prober) forEachServer(ctx context.Context, n int, call func(i int)) {
	last := time.Now().Add(p.deadline / 2)
	var callers supervisor.Group
	for first := range min(maxServerVisits, n) {
		callers.Go(ctx, func() {
			for i := first; i < n && time.Now().Before(last); i += maxServerVisits {
				call(i)
			}
		})
	}
	callers.Wait()
}
