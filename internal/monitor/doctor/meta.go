package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the rules about hbase:meta, the states of tables, and the cluster as a whole: a changed ID, a shutdown,
// and the deletion of its znodes (T1 to T7, and D1).

// metaAndTables returns the rules about hbase:meta, tables and the cluster itself.
func metaAndTables(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "T1", Name: "meta-on-dead-server", Severity: Critical, For: t.MetaOnDead, outage: canCause,
			When: fillIn("The location of hbase:meta names a dead server. For the first %v, this is a warning.",
				t.MetaOnDead),
			Explanation: "The location of hbase:meta names a dead server. The znode stays when that server is gone, " +
				"until the master has assigned hbase:meta again and updates it. Until then, clients cannot find " +
				"regions that they do not know yet.",
			Advice: askMaster,
			check:  &check{ifRunning: true, find: metaOnDead},
		},
		{
			ID: "T2", Name: "meta-not-open", Severity: Critical, For: t.MetaNotOpen, outage: canCause,
			When: fillIn("hbase:meta is not open, or its znode is missing or damaged. For the first %v, this is a "+
				"warning.", t.MetaNotOpen),
			Explanation: "hbase:meta is not open, so clients cannot find regions. Normally it opens within seconds. " +
				"If it takes longer, the server cannot open it, or no server tries.",
			Advice: "Look in the log of the server that the znode names for why the region does not open (HDFS, " +
				"missing blocks), and then in the master's log.",
			check: &check{ifRunning: true, find: metaNotOpen},
		},
		{
			ID: "T3", Name: "meta-replica-gap", Severity: Warning, For: t.ReplicaGap, outage: cannotCause,
			When: fillIn("A replica of hbase:meta has had no location for %v.", t.ReplicaGap),
			Explanation: "A replica of hbase:meta has no location, although one with a higher number has. So it is " +
				"not assigned, and clients that read from replicas have one less to ask.",
			Advice: "To see the replicas, run `hquorum meta`. The master writes the missing location when it assigns " +
				"the replica: look in its log. The number of replicas is hbase.meta.replica.count in the master's " +
				"hbase-site.xml. From HBase 2.4 on, it is REGION_REPLICATION in `describe 'hbase:meta'`.",
			check: &check{ifRunning: true, find: metaGaps},
		},
		{
			ID: "T4", Name: "table-turning", Severity: Warning, For: t.TableTurning, outage: cannotCause,
			When: fillIn("A table has been ENABLING or DISABLING for %v, or is in such a state although the master "+
				"is not working on it.",
				t.TableTurning),
			Explanation: "A table is being enabled or disabled, and this does not finish. Until it does, nobody can " +
				"change the table, and only some of its regions serve. Up to HBase 1.x the znode decides the table's " +
				"state. In 2.x it is a copy of what hbase:meta says.",
			Advice: askMaster,
			check:  &check{ifRunning: true, find: stuckTables},
		},
		{
			ID: "T5", Name: "cluster-id-changed", Severity: Critical, outage: canCause,
			When: fillIn("The cluster's id changed in the last %v, and has not changed back.", t.IDChanged),
			Explanation: "The cluster under this parent has another id than before. Either a cluster with other data " +
				"has replaced it, or two clusters share the parent. Clients and peers still use the old id, and the " +
				"masters of two clusters would fight for one lock.",
			Advice: "If the master does not become ready, hbase.rootdir is empty or wrong: follow A1. If a new " +
				"installation works, there is nothing to do. If two clusters run, compare `hdfs dfs -cat " +
				"ROOTDIR/hbase.id` of both clusters, and stop the one that came later. Leave the earlier one's " +
				"zookeeper.znode.parent alone: under a new parent it would start without its znodes, as after T6." +
				endsAfter(t.IDChanged),
			check: &check{find: idChanged},
		},
		{
			ID: "T6", Name: "cluster-deleted", Severity: Critical, outage: canCause,
			When: "HBase's znodes were deleted. If HBase had been shut down before, this is a notice.",
			Explanation: "Without its znodes, clients cannot find HBase, and its region servers stop. The " +
				"replication peers and queues, and up to HBase 2.4 the location of hbase:meta, may be recorded " +
				"nowhere else. This is reported for 24 hours, or until HBase starts.",
			Advice: stopMasters + withoutHistory,
			check:  &check{find: clusterDeleted},
		},
		{
			ID: "T7", Name: "shut-down", Severity: Info, outage: canCause,
			When: "HBase was shut down. If a client other than the master deleted the znode `running`, this is " +
				"critical.",
			Explanation: "The master deletes the znode `running` when it is told to shut the cluster down, and the " +
				"region servers stop when it is gone. Only a master that starts creates it again.",
			Advice: startHBase,
			check:  &check{find: shutDown},
		},
		{
			ID: "D1", Name: "draining-dead-server", Severity: Info, For: t.DrainingDead, outage: cannotCause,
			When: fillIn("A dead server has been marked as draining for %v.", t.DrainingDead),
			Explanation: "A dead server is marked as draining. The mark is for one process, identified by its start " +
				"code. It does not apply to a process that was started later at the same address.",
			Advice: "If the server was restarted and should stay empty, decommission it again. Keep the mark if " +
				"hbase.master.reject.decommissioned.hosts should keep that host out. Otherwise remove it: `hbase " +
				"zkcli delete $PARENT/draining/SERVER`.",
			check: &check{ifRunning: true, find: drainingDead},
		},
	}
}

// replica names a replica of hbase:meta.
func replica(m *hbasemodel.MetaLocation) string {
	if m.Replica == 0 {
		return "hbase:meta"
	}
	return fmt.Sprintf("Replica %d of hbase:meta", m.Replica)
}

// earlySeverity returns the early severity of a replica that does not serve. Clients wait only for hbase:meta itself.
func earlySeverity(m *hbasemodel.MetaLocation) Severity {
	if m.Replica == 0 {
		return Warning
	}
	return ""
}

func metaOnDead(x *evaluation) {
	for _, m := range x.Snapshot.Meta.Rows {
		former := m.Origin.Mtime.Before(x.Snapshot.Cluster.UpSince) // from before the cluster was shut down
		if m.Origin.Err != nil || m.ServerLives || m.Server == (payload.ServerName{}) || former && x.justStarted() {
			continue
		}
		f := finding{subject: m.Origin.Path, early: earlySeverity(m), znodes: []string{m.Origin.Path, x.path("rs")}}
		f.summary = replica(m) + " is on a dead server"
		f.detail = fmt.Sprintf(" It is %s on %s, which is down.", m.State, m.Server)
		for _, r := range x.Snapshot.RegionServers.Rows {
			if r.Server.SameAddress(m.Server) {
				f.detail += fmt.Sprintf(" A later process runs at that address: %s.", r.Name)
			}
		}
		x.blameSettings(&f, metaTable)
		x.add(f)
	}
}

func metaNotOpen(x *evaluation) {
	has := false
	for _, m := range x.Snapshot.Meta.Rows {
		has = has || m.Replica == 0
		f := finding{subject: m.Origin.Path, early: earlySeverity(m), since: m.Since, znodes: []string{m.Origin.Path}}
		switch {
		case m.Origin.Hidden:
			continue
		case m.Origin.Err != nil:
			f.summary = fmt.Sprintf("HBase finds no server in %s: %s",
				m.Origin.Path, strings.TrimPrefix(m.Origin.Problem, "payload: "))
			if m.Replica == 0 {
				f.advice = rewriteMeta
			}
		case m.State != payload.RegionOpen:
			f.summary = fmt.Sprintf("%s is %s on %s", replica(m), m.State, short(m.Server.String()))
			x.blameSettings(&f, metaTable)
		default:
			continue
		}
		x.add(f)
	}
	a := x.Snapshot.Masters.Active
	if has || a == nil || !x.Snapshot.Cluster.HasHBase() {
		return
	}
	f := finding{subject: x.path("meta-region-server"), znodes: []string{x.path("meta-region-server")}}
	f.summary, f.detail = "hbase:meta has no location", " The active master is "+a.Server.Address()+"."
	switch {
	case wasReady(a.Readiness) || x.metaDeleted():
		f.early, f.advice = Warning, rewriteMeta
	case x.justStarted():
		return
	default:
		f.early, f.advice = Warning, "If the master is still starting, look in its log for what it waits for. "+
			"Otherwise: "+rewriteMeta
	}
	x.add(f)
}

// rewriteMeta is the advice if the znode of hbase:meta is lost. From HBase 2.5 on, a starting master copies the
// location from its own region. Before, the znode is the only record, and a master that lacks it creates hbase:meta.
const rewriteMeta = "From HBase 2.5 on, restart the active master: the next one writes the znode again. On earlier " +
	"versions, restart no master, because that can damage hbase:meta. Run `move '1588230740'` in `hbase shell` " +
	"instead, which moves hbase:meta to another region server."

// metaDeleted reports whether the znode of hbase:meta is missing, and was deleted in the term of the active master.
func (x *evaluation) metaDeleted() bool {
	active := x.Snapshot.Masters.Active
	return active != nil && serverstate.Meta(x.Snapshot) == nil &&
		slices.ContainsFunc(x.Events, func(e hbasemodel.Event) bool {
			return e.Kind == hbasemodel.MetaLost && e.Replica == 0 && !e.Time.Before(active.Since)
		})
}

func metaGaps(x *evaluation) {
	want := 0
	for _, m := range x.Snapshot.Meta.Rows { // sorted by number
		if m.Replica < 0 {
			continue
		}
		for ; want < m.Replica; want++ {
			if want > 0 && want < m.Replica-10 { // an absurd replica number must not yield millions of findings
				want = m.Replica - 10
			}
			if want == 0 {
				continue // T2 reports that
			}
			path := fmt.Sprintf("%s-%d", x.path("meta-region-server"), want)
			x.add(finding{
				subject: path, znodes: []string{path},
				summary: fmt.Sprintf("Replica %d of hbase:meta has no location, although replica %d has",
					want, m.Replica),
			})
		}
		want = m.Replica + 1
	}
}

func stuckTables(x *evaluation) {
	for _, t := range x.Snapshot.Tables.Rows {
		if t.Origin.Err != nil || t.State != payload.TableDisabling && t.State != payload.TableEnabling {
			continue
		}
		f := finding{subject: t.Name, since: t.Since, znodes: []string{t.Origin.Path}}
		f.summary = fmt.Sprintf("Table %s has been %s for %s", t.Name, t.State, ongoing(max(x.Now.Sub(t.Since), 0)))
		switch {
		case x.isHBase1():
			f.advice = "Look for regions in transition: `hquorum tree $PARENT/region-in-transition`. If there are " +
				"none, `hbase hbck -details` reports what is inconsistent. Read \"hbck In Depth\" in HBase's manual " +
				"before you repair it."
		case x.idleSince(t.Since, t.Name):
			f.hold = time.Second // waiting will not help
			f.advice = "The master has no procedure for this table, so " + x.hbck2("setTableState", t.Name, "ENABLED") +
				". Then ask the doctor again, because some regions may be closed."
		case t.State == payload.TableEnabling:
			x.blameSettings(&f, t.Name)
		}
		x.add(f)
	}
}

func drainingDead(x *evaluation) {
	for _, d := range x.Snapshot.Draining.Rows {
		if d.Lives {
			continue
		}
		f := finding{subject: d.Name, znodes: []string{d.Origin.Path}}
		f.summary = fmt.Sprintf("%s is marked as draining, but is down", d.Name)
		for _, r := range x.Snapshot.RegionServers.Rows {
			if d.Server.Host != "" && r.Server.SameAddress(d.Server) {
				f.detail += fmt.Sprintf(" A later process, %s, is not marked.", r.Name)
			}
		}
		x.add(f)
	}
}

// The advice after a shutdown. startOrSearch is for one that was not observed, since a start may have failed after it.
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

func clusterDeleted(x *evaluation) {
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

func shutDown(x *evaluation) {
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

// deletion returns a finding that states when, and by whom, the znode was deleted whose loss has stopped the cluster.
func (x *evaluation) deletion(path string) finding {
	e := x.Snapshot.Cluster.Ended
	summary := path + " was " + cmp.Or(e.Note, "deleted")
	return finding{subject: path, since: e.Time, summary: summary}
}

// restoreAdvice explains how to undo the deletion that has stopped the cluster.
func (x *evaluation) restoreAdvice() string {
	zxid := x.Snapshot.Cluster.IntactZxid
	if x.Restore == nil || zxid == 0 {
		return stopMasters + withoutHistory
	}
	return stopMasters + rewindsAll + x.Restore(zxid) + " Then start HBase."
}

// needsRestore reports whether a finding is about the deletion of more than the znode "running".
func (x *evaluation) needsRestore(a Anomaly) bool {
	return a.Rule == "T6" || a.Rule == "T7" && x.Snapshot.Cluster.IntactZxid != 0
}

// fixRoot is the advice for znodes that belong to another root directory than the master's. The master has copied the
// location of hbase:meta by then, so its new directory is of no use either.
func fixRoot() string {
	return "Kill HBase's servers, and repair nothing. If the earlier files still exist, correct hbase.rootdir or " +
		"its mount, and start HBase. If they are gone, as after formatting HDFS, set both hbase.rootdir and " +
		"zookeeper.znode.parent to new values, and start HBase. Give hquorum that parent in " +
		textfmt.FlagOrField("--znode-parent", "its options") + "."
}

func checkRoot() string {
	return "Then check that hbase.rootdir has the folder data/hbase/meta/1588230740. If not, it is empty or " +
		"wrong. " + fixRoot() + " Only if the folder is there, "
}

// idChange returns the event that gave the cluster its id. It returns nil if there is none, or if the cluster has only
// got its earlier id back.
func (x *evaluation) idChange() *hbasemodel.Event {
	changes := slices.DeleteFunc(slices.Clone(x.Events), func(e hbasemodel.Event) bool {
		return e.Kind != hbasemodel.ClusterIDChanged
	})
	id := x.Snapshot.Cluster.ID
	if len(changes) == 0 || changes[0].Old == id || changes[len(changes)-1].New != id {
		return nil
	}
	return &changes[len(changes)-1]
}

// metaOfFormerRoot reports whether hbase:meta is recorded on a dead server from before the cluster got another id.
func (x *evaluation) metaOfFormerRoot() bool {
	change, meta := x.idChange(), serverstate.Meta(x.Snapshot)
	return change != nil && meta != nil && !meta.ServerLives && meta.Server.StartTime().Before(change.Time)
}

func idChanged(x *evaluation) {
	if e := x.idChange(); e != nil && x.recent(e.Time, x.t.IDChanged) && !x.Snapshot.Cluster.Deleted() {
		x.add(finding{
			subject: x.path("hbaseid"), since: e.Time, znodes: []string{x.path("hbaseid")},
			summary: "The id of the cluster was " + e.Old + " and is now " + e.New,
		})
	}
}
