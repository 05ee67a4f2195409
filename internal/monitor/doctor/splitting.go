package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// splitting returns the rules about work that servers coordinate through znodes: the splitting of dead servers' WALs,
// snapshots and flushes.
func splitting(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "S1", Name: "split-task-stuck", Severity: Warning, For: t.SplitTask, outage: canCause,
			When: fillIn("The task of splitting a WAL has made no progress for %v, or has waited %v for a dead "+
				"server. It is also reported if more than %v RESCAN znodes are left over.",
				t.SplitTask, t.DeadWorker, t.Rescans),
			Explanation: "The WAL of a dead server waits to be split, and until then the server's regions stay offline. A worker renews its task while it works, and the master " +
				"gives the task of a dead worker to another one. HBase 2.4 and later split by procedures by default, so tasks there were left behind.",
			Advice: "To see the tasks and their workers, run `hquorum tree $PARENT/splitWAL`. If the master is " +
				"active and does not reassign anything, look for SplitLogManager in its log. Leave a task in place " +
				"while its WAL is in HDFS. If the WALs are gone, the tasks are harmless: add " +
				textfmt.SilenceOption("S1=TASK") + ".",
			check: &check{ifRunning: true, find: stuckSplits},
		},
		{
			ID: "S2", Name: "procedure-barrier-stuck", Severity: Warning, For: t.Barrier, outage: cannotCause,
			When: fillIn("A snapshot or flush has waited %v for a live server, or %v for a dead one.",
				t.Barrier, t.DeadWorker),
			Explanation: "A snapshot or flush waits for servers that have joined it and have not reported. The coordinator waits for all of them, up to " +
				"hbase.snapshot.master.timeout.millis, but a dead server never reports.",
			Advice: "To see which servers are missing, run `hquorum procedures`. Look in the logs of those servers. " +
				"A master clears these znodes when it becomes active. Take the snapshot again after that.",
			check: &check{ifRunning: true, find: stuckBarriers},
		},
	}
}

func stuckSplits(x *evaluation) {
	rescans, oldest := 0, (*hbasemodel.SplitTask)(nil)
	leftBehind := x.Snapshot.SplitTasks.Keeping.Reason
	for _, s := range x.Snapshot.SplitTasks.Rows {
		if s.Rescan {
			if rescans++; oldest == nil || s.Since.Before(oldest.Since) {
				oldest = s
			}
			continue
		}
		f := finding{subject: s.Name, znodes: []string{s.Origin.Path}}
		name, dead := cmp.Or(s.WAL, s.Name), s.Server != (payload.ServerName{}) && !s.OwnerLives
		switch {
		case dead && s.State == payload.SplitOwned:
			f.summary = fmt.Sprintf("%s belongs to %s, which is down", name, s.Server)
			f.hold = x.t.DeadWorker
		case dead && s.State == payload.SplitUnassigned:
			f.summary = fmt.Sprintf("%s was created by %s, which is down, and no server took it", name, s.Server)
			f.hold = x.t.DeadWorker
		case x.recent(s.Since, x.t.SplitTask): // a worker renews it
			continue
		default:
			f.since = s.Since
			f.summary = fmt.Sprintf("%s has been %s without progress for %s",
				name, s.State, ongoing(x.Now.Sub(s.Since)))
		}
		if leftBehind != "" {
			f.detail += " " + leftBehind + "."
		}
		x.add(f)
	}
	if rescans > x.t.Rescans {
		x.add(finding{
			subject: "rescans", since: oldest.Since, znodes: []string{oldest.Origin.Path},
			summary: fmt.Sprintf("%d RESCAN znodes are left over: the master that created them does not delete them",
				rescans),
		})
	}
}

func stuckBarriers(x *evaluation) {
	for _, p := range x.Snapshot.Procedures.Rows {
		if p.Aborted {
			continue
		}
		var waiting, dead []string
		for _, member := range p.Acquired {
			if slices.Contains(p.Reached, member) {
				continue
			}
			waiting = append(waiting, member)
			if s, err := payload.ParseServerName(member); err == nil && !x.isLive(s) {
				dead = append(dead, member)
			}
		}
		f := finding{subject: string(p.Kind) + " " + p.Name, znodes: []string{p.Origin.Path}}
		switch {
		case len(dead) > 0:
			f.summary = fmt.Sprintf("The %s %s waits for %s", p.Kind, p.Name, listSome(dead))
			f.detail = " A dead server will never report."
			f.hold = x.t.DeadWorker
		case len(waiting) > 0:
			f.since = p.Since
			f.summary = fmt.Sprintf("The %s %s waits for %d of its %s: %s",
				p.Kind, p.Name, len(waiting), count(len(p.Acquired), "server", "servers"), listSome(waiting))
		case p.Origin.Err != nil:
			f.summary = fmt.Sprintf("HBase cannot read the %s %s: %s", p.Kind, p.Name, p.Origin.Problem)
		default:
			continue
		}
		x.add(f)
	}
}
