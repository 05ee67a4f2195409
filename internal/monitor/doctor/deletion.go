package doctor

import "cmp"

// The advice after a shutdown. startOrSearch is for one that nobody has watched, so that a start may have failed since.
const (
	startHBase = "To start HBase again, wait until the region servers have stopped. Then stop any master that " +
		"still runs, and run `start-hbase.sh`."
	startOrSearch = startHBase + " Has a master been started since, and exited? " + fixStart
)

// The advice after a deletion begins with stopMasters.
const (
	stopMasters = "Stop the masters now, and start none: a master without these znodes deletes the WALs that " +
		"replication peers still need, and HBase 2.4 can be damaged for good. Stop the region servers, too. "
	rewindsAll = "The following restore also ends the sessions of all other programs on the quorum, and undoes " +
		"their writes since the deletion. "
	withoutHistory = "Copy the folders WALs, oldWALs and data/hbase of hbase.rootdir to a safe place. Then look for " +
		"a member's history, ZooKeeper's data directory or a snapshot from before the deletion: docs/backups.md says " +
		"how to restore each, and what you lose without one."
)

func clusterDeleted(x *examination) {
	c := x.Snapshot.Cluster
	if !c.Deleted() {
		return
	}
	f := x.deletion(x.parent)
	f.advice = x.restoreAdvice()
	if !c.Unplanned {
		f.severity, f.detail = Info, " HBase had been shut down before."
		f.advice = "If that was intended, there is nothing to do. Otherwise: " + f.advice
	}
	x.add(f)
}

func shutDown(x *examination) {
	c, active := x.Snapshot.Cluster, x.Snapshot.Masters.Active
	ready := active != nil && wasReady(active.Readiness)
	_, failed := x.failedStart()
	switch {
	case c.Up, !c.HasHBase(), c.ClientCopy:
	case c.Unplanned:
		f := x.deletion(x.path("running"))
		f.severity, f.detail = Critical, " That makes all region servers stop."
		if c.IntactZxid != 0 {
			f.detail, f.advice = f.detail+" Other znodes were deleted with it.", x.restoreAdvice()
		}
		x.add(f)
	case failed: // M2 has the advice
	case c.Ended != nil:
		x.add(finding{subject: x.path("running"), since: c.Ended.Time, summary: "HBase was shut down"})
	case len(x.masters) == 0, ready: // otherwise it may be starting
		x.add(finding{subject: x.path("running"), summary: "HBase was shut down", advice: startOrSearch})
	}
}

// deletion says when, and by whom, the znode was deleted whose loss has ended the cluster.
func (x *examination) deletion(path string) finding {
	e := x.Snapshot.Cluster.Ended
	summary := path + " was " + cmp.Or(e.Note, "deleted")
	return finding{subject: path, since: e.Time, summary: summary}
}

// restoreAdvice says how to undo the deletion that has ended the cluster.
func (x *examination) restoreAdvice() string {
	zxid := x.Snapshot.Cluster.IntactZxid
	if x.Restore == nil || zxid == 0 {
		return stopMasters + withoutHistory
	}
	return stopMasters + rewindsAll + x.Restore(zxid) + " Then start HBase."
}

// needsRestore reports whether an anomaly is the deletion of more than the znode running.
func (x *examination) needsRestore(a Anomaly) bool {
	return a.Rule == "T6" || a.Rule == "T7" && x.Snapshot.Cluster.IntactZxid != 0
}
