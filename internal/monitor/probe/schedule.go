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

// regionsPerSecond and serversPerSecond bound the load that a survey puts on HBase, on average.
const regionsPerSecond, serversPerSecond = 2_000, 40

// survey schedules a check whose cost grows with the number of regions. One reading proves nothing, because HBase
// changes while it is read. So a survey reports only what two readings in a row agree on.
type survey struct {
	busy  bool
	began time.Time // of the last reading
	// doubtful means that the last reading needs to be confirmed soon.
	doubtful bool
}

// surveyInterval returns the time between two readings, which is at least least.
func (c *cluster) surveyInterval(least time.Duration) time.Duration {
	return max(least, time.Duration(max(c.census.rows, c.writes.regions))*time.Second/regionsPerSecond,
		time.Duration(len(c.targets))*time.Second/serversPerSecond)
}

// surveyDue starts the readings that are due.
func (p *Prober) surveyDue(ctx context.Context, c *cluster, due func(*survey) bool) {
	if s := &c.writes.survey; !s.busy && due(s) {
		p.startReading(ctx, s, p.writesReading(c))
	}
	if s, reopened := &c.census.survey, p.metaReopened(c); !s.busy && (due(s) || reopened) {
		c.writes.doubtful = c.writes.doubtful || reopened // the reports do not show it yet
		p.startReading(ctx, s, p.censusReading(c))
	}
}

// surveyOnce takes one reading of each survey, and a second one where the first leaves a doubt.
func (p *Prober) surveyOnce(ctx context.Context, clusters []*cluster) {
	read := func(due func(*survey) bool) {
		start := time.Now()
		once := func(s *survey) bool { return s.began.Before(start) && due(s) }
		for more := true; more; more = p.awaitResult(ctx) {
			for _, c := range clusters {
				p.surveyDue(ctx, c, once)
				p.inspectDue(ctx, c, maxInspections, once)
			}
		}
	}
	read(func(*survey) bool { return true })
	doubtful := func(c *cluster) bool {
		suspect := func(t *target) bool { return t.inspected.doubtful }
		return c.census.doubtful || c.writes.doubtful ||
			slices.ContainsFunc(slices.Collect(maps.Values(c.targets)), suspect)
	}
	if slices.ContainsFunc(clusters, doubtful) && timeouts.Sleep(ctx, p.deadline) == nil {
		read(func(s *survey) bool { return s.doubtful })
	}
	for _, c := range clusters {
		if ctx.Err() != nil && (c.census.doubtful || c.census.busy) {
			c.census.unread, c.changed = cmp.Or(c.census.unread, noTimeLeft), true
		}
		for _, t := range c.targets {
			c.admitOneLook(t)
		}
		c.findOverdue(p.deadline)
	}
}

// admitOneLook says what Once has had no time to find out about a server.
func (c *cluster) admitOneLook(t *target) {
	i := &t.inspection
	if t.inspected.busy || t.web != nil && t.answers() && c.census.open != nil && t.inspected.began.IsZero() {
		i.omitted = cmp.Or(i.omitted, noTimeLeft)
	} else if i.tooBusy.value+i.failed.value > 0 {
		i.omitted = cmp.Or(i.omitted, errOneLook.Error())
	}
	c.changed = true
}

// A reading calls HBase. record runs in the Prober's goroutine.
type reading func(context.Context) (record func())

// startReading runs a reading in its own goroutine. It does nothing if read is nil.
func (p *Prober) startReading(ctx context.Context, s *survey, read reading) {
	if read == nil {
		return
	}
	*s = survey{busy: true, began: time.Now()}
	p.underWay++
	p.visits.Go(ctx, func() {
		defer supervisor.Within(ctx, longestCalls)()
		record := read(ctx)
		p.deliver(ctx, func() {
			s.busy = false
			record()
		})
	})
}

// inTurns calls each of n servers, a bounded number at a time. If they are slow, it skips the rest. It cancels no call
// early, because that would close the connection under a visit.
func (p *Prober) inTurns(ctx context.Context, n int, call func(i int)) {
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
