package doctor

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// maxFailedStartAge is how long a failed start is reported, unless a master becomes active.
const maxFailedStartAge = 24 * time.Hour

// fixStart is the advice for a master that gives up at its start. The quorum does not learn why.
const fixStart = "Search the master's log for \"Failed to become active master\", or else for its last exception. " +
	"The usual causes are, in this order: HDFS is not running; hbase.rootdir has the wrong address; that folder is " +
	"not writable for HBase's user; its file system lacks hsync (for a trial without HDFS, set " +
	"hbase.unsafe.stream.capability.enforce to false). Fix the cause, and start the master again."

// comingUp reports whether HBase is in an ordinary start: its first master is not known to be ready, and no region
// server has left.
func (x *examination) comingUp() bool {
	c, active := x.Snapshot.Cluster, x.Snapshot.Masters.Active
	if active == nil || wasReady(active.Readiness) || !x.recent(active.Since, x.t.Starting) {
		return false
	}
	return (!c.Up || !c.UpSince.Before(active.Since)) && !x.lastServerLeft().After(active.Since)
}

// wasReady reports whether a master has answered that it is ready. r may be nil.
func wasReady(r *hbasemodel.Readiness) bool { return r != nil && r.State == hbasemodel.MasterReady }

// lastServerLeft returns when a region server last left, or the zero time.
func (x *examination) lastServerLeft() time.Time {
	if l := x.lastServer(); l != nil {
		return l.Left
	}
	return time.Time{}
}

// lastServer returns the region server that left last, or nil.
func (x *examination) lastServer() *hbasemodel.Leaver {
	left := x.Snapshot.Departures.Rows // the newest first
	at := slices.IndexFunc(left, func(l *hbasemodel.Leaver) bool { return l.Role == hbasemodel.RoleRegionServer })
	if at < 0 {
		return nil
	}
	return left[at]
}

// failedStart returns the finding for a master that was started while HBase was down, and left without bringing it up.
func (x *examination) failedStart() (f finding, failed bool) {
	c, terms := x.Snapshot.Cluster, x.Snapshot.Terms.Rows
	if c.Up || !c.Java || x.Snapshot.Masters.Active != nil {
		return f, false
	}
	f = finding{subject: x.path("master"), early: Critical, advice: fixStart, znodes: []string{x.path("master")}}
	if len(terms) == 0 { // nobody has watched, but a master that never got as far as hbase:meta leaves few znodes
		f.since, f.hold, f.early = c.JavaSince, x.t.NotReady, ""
		if c.IDOrigin != nil { // each master writes it
			f.since, f.hold = later(f.since, c.IDOrigin.Mtime), time.Second
		}
		f.summary = "A master has been started, but HBase has never come up"
		traces := c.Counts.MetaReplicas + c.Counts.Tables + len(x.masters) + len(x.servers) + len(c.Hidden)
		return f, c.Ended == nil && traces == 0 && x.recent(f.since, maxFailedStartAge)
	}
	last, stopped := terms[0], x.lastServerLeft()
	if c.Ended != nil {
		stopped = c.Ended.Time
	}
	f.since, f.hold = last.Since, time.Second
	f.summary = "The master " + last.Server.Address() + " left before it had started HBase"
	f.detail = " It was active for " + textfmt.Duration(last.Until.Sub(last.Since)) + "."
	return f, last.Server.StartTime().After(stopped) && x.recent(last.Until, maxFailedStartAge)
}

// gaveUp reports whether a master has left by itself before it was ready. One that was never called counts if it left
// soon.
func (x *examination) gaveUp(t *hbasemodel.Term) bool {
	unready := t.Readiness != nil || t.Until.Sub(t.Since) < x.t.NotReady
	return unready && !wasReady(t.Readiness) && !serverstate.EndOf(t).Failed()
}

// blocksServers reports whether the last master gave up after all region servers had left. None can join without one.
func blocksServers(x *examination, _, _ Anomaly) bool {
	terms := x.Snapshot.Terms.Rows
	return len(x.servers) == 0 && len(terms) > 0 && x.gaveUp(terms[0]) && terms[0].Since.After(x.lastServerLeft())
}
