package crash

import (
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/shim/znode"
)

// hearingTimeout limits a call to Options.LastReport during an outage. The master of a large cluster answers slowly.
const hearingTimeout = 2 * time.Second

// hearing is what the master has said about a process during an outage.
type hearing struct {
	asked  time.Time // when the latest call began that has returned
	report report    // the last one that the master has named
	seen   time.Time // when it first named that report
}

// confirms reports whether the master was asked after deadline, and late enough to have received another report.
func (h *hearing) confirms(deadline time.Time) bool {
	return !h.asked.Before(deadline) && h.asked.Sub(h.seen) >= h.report.patience()
}

// nextHearing returns how soon the master must be asked: when the outage begins, at its deadline, and then regularly.
func (o *outage) nextHearing(unserved time.Duration) time.Duration {
	switch {
	case o.master.asked.IsZero():
		return 0
	case o.Due:
		return time.Until(o.master.asked.Add(o.master.report.patience()))
	}
	return max(time.Until(o.deadline(unserved)), time.Until(o.master.seen.Add(o.master.report.patience())))
}

// hear records the master's answer, which is zero if it gave none. A master that does not answer is no obstacle, unless
// its last word was that it hears the process.
func (o *outage) hear(asked time.Time, last report, unserved time.Duration) {
	o.master.asked = asked
	if !last.at.IsZero() {
		changed := !last.at.Equal(o.master.report.at)
		o.Reports = changed && !o.master.report.at.IsZero()
		if changed {
			o.master.report, o.master.seen = last, time.Now()
		}
	}
	if o.Reports {
		o.restart(time.Now(), unserved)
	}
}

// askMasters starts to ask about all processes that may time out, if one of them needs it, so that Options.LastReport
// can share its calls. It returns how soon it must be called again. d.surveying must be held.
func (d *Detector) askMasters(ctx context.Context, overdue []*process) (next time.Duration) {
	next, unserved := updateInterval, d.o.Sessions.Unserved()
	outages, gone := map[znode.Path]*outage{}, []znode.Path(nil)
	for _, p := range overdue {
		if gone = append(gone, p.contact.path); p.contact.outage.timeout > 0 && !d.hearing {
			outages[p.contact.path] = p.contact.outage
			next = min(next, p.contact.outage.nextHearing(unserved))
		}
	}
	if next > 0 {
		return next
	}
	d.hearing = true
	supervisor.Go(ctx, func() {
		d.hearAll(ctx, outages, func(master znode.Path) (name, address string) {
			if slices.Contains(gone, master) {
				return "", ""
			}
			return d.find(master)
		})
	})
	return updateInterval
}

// hearAll asks about the owners of some znodes concurrently, and then wakes watchMachines.
func (d *Detector) hearAll(ctx context.Context, outages map[znode.Path]*outage, find finder) {
	var asking supervisor.Group
	asked := time.Now()
	for path, o := range outages {
		asking.Go(ctx, func() {
			report := d.lastReportWithin(ctx, hearingTimeout, path, find)
			d.surveying.Lock()
			defer d.surveying.Unlock()
			o.hear(asked, report, d.o.Sessions.Unserved())
		})
	}
	asking.Wait()
	d.surveying.Lock()
	defer d.surveying.Unlock()
	d.hearing = false
	signal(d.heard)
}
