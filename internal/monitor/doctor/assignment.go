package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// askMaster is the advice if it is not known that the master has given up.
const askMaster = "HBase may still be recovering by itself, so repair nothing yet. Make sure that a master is " +
	"ready, and see what it works on: `list_procedures` in `hbase shell`, or its log."

// replaysWALs explains why a dead server must be recovered, although assigning its regions would open them too.
const replaysWALs = " That replays the server's WALs. Do not assign its regions by hand: they would lose those edits."

// reusedIDs is appended to a repair that makes the master start procedures on region servers.
const reusedIDs = " If the master's data was removed, first restart each region server that has run since before " +
	"that: it would ignore procedures whose IDs it has seen."

// assignment returns the rules that check what the active master reports about itself, the servers and the regions.
func assignment(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "A1", Name: "master-not-ready", Severity: Critical, outage: canCause,
			When: fillIn("The active master has not finished its initialization. This is a warning at first. It is "+
				"critical after %v, or after %v if the master waits for HDFS or for a dead server. While the whole "+
				"cluster starts, the warning is held back for that shorter time, and then while the master makes "+
				"progress.",
				t.Starting, t.NotReady),
			Explanation: "A master becomes active first, and then initializes. Until it is ready, nobody can create " +
				"or change tables, and regions may stay offline. Clients get \"Master is initializing\" or " +
				"\"Server is not running yet\".",
			Advice: "Look in the master's log for what it waits for. That is usually region servers that have " +
				"to report, WALs that have to be split, or a system table that is not online.",
			check: &check{needs: probes, find: masterNotReady},
		},
		{
			ID: "A2", Name: "regions-stuck-in-transition", Severity: Warning, outage: canCause,
			When: fillIn("A region has been in transition for %v. For a system table, this is critical.",
				t.Transition),
			Explanation: "A region does not serve while it opens or closes, which normally takes seconds. The " +
				"balancer does not run until the transition has ended.",
			Advice: "Run `list_procedures` in `hbase shell`, and search the logs of the master and of the region " +
				"server for the region's name. The master continues by itself when the cause is gone.",
			check: &check{needs: probes, ifRunning: true, find: stuckRegions},
		},
		{
			ID: "A3", Name: "regions-on-dead-server", Severity: Critical, outage: canCause,
			When: "hbase:meta lists regions on a dead server, and the master is not recovering that server.",
			Explanation: "hbase:meta records regions as open or closing on a dead server, and the master does not " +
				"recover that server. The regions stay offline. This happens after WALs or the master's data were " +
				"deleted.",
			Advice: askMaster,
			check:  &check{needs: probes, ifRunning: true, find: strayRegions},
		},
		{
			ID: "A4", Name: "master-disagrees", Severity: Warning, outage: canCause,
			When: "The master's list of live region servers has differed from the znodes for 15 s.",
			Explanation: "The master and the quorum disagree about which region servers are live. The master " +
				"assigns no regions to a server that it does not count. If it counts a dead one, it does not " +
				"recover that server's regions.",
			Advice: "Compare `status 'simple'` in `hbase shell` with `hquorum rs`. Restart a region server that " +
				"the master does not count. If it counts a dead one, restart the master.",
			check: &check{needs: probes, ifRunning: true, find: disagreements},
		},
		{
			ID: "A5", Name: "regions-offline", Severity: Critical, outage: canCause,
			When: fillIn("Two checks in a row have found that a region of an enabled table is not open. This is a "+
				"warning at first. It is critical after %v, or as soon as the master has no procedure that would "+
				"open the region.",
				maxUnavailable),
			Explanation: "Regions of an enabled table are not open on a live server. Clients can neither read nor " +
				"write their rows.",
			Advice: askMaster,
			check:  &check{needs: probes, ifRunning: true, find: offlineRegions},
		},
		{
			ID: "A6", Name: "meta-hole-or-overlap", Severity: Critical, outage: canCause,
			When: "Two checks in a row have found a hole or an overlap between a table's regions in hbase:meta. This " +
				"is a warning at first, and becomes critical in the same way as regions-offline (A5).",
			Explanation: "Each row of a table must belong to exactly one region in hbase:meta. Clients cannot find " +
				"the rows in a hole. Where regions overlap, clients may use the wrong one.",
			Advice: askMaster,
			check:  &check{needs: probes, ifRunning: true, find: holesAndOverlaps},
		},
		{
			ID: "A7", Name: "procedure-stuck", Severity: Warning, outage: canCause,
			When: fillIn("One of the master's procedures has been at the same step for %v.",
				maxProcedureStep),
			Explanation: "The master creates tables, moves regions and recovers servers in procedures. It retries a " +
				"step until it succeeds, and other work on the same table or server waits meanwhile.",
			Advice: askMaster,
			check:  &check{needs: probes, ifRunning: true, find: stuckProcedures},
		},
	}
}

// probedMaster returns the last answer of the master that is active now, or nil.
func (x *evaluation) probedMaster() *hbasemodel.MasterProbe {
	active, m := x.Snapshot.Masters.Active, x.probes.Master
	isActive := func(f hbasemodel.ProbeFailure) bool { return active != nil && f.Server == active.Server }
	if slices.ContainsFunc(x.failures(hbasemodel.FailureSkipped), isActive) {
		x.skip("", x.whyNotCalled())
		x.lacked |= masterAnswer
		return nil
	}
	if active == nil || m == nil || m.Epoch != active.Epoch {
		return nil
	}
	return m
}

// readyMaster returns probedMaster's answer if the master is ready, and otherwise nil.
func (x *evaluation) readyMaster() *hbasemodel.MasterProbe {
	if m := x.probedMaster(); m != nil && m.Readiness.State == hbasemodel.MasterReady {
		return m
	}
	x.lacked |= masterAnswer
	return nil
}

// awaitedByMaster reports whether a master needs a region to finish its initialization.
func awaitedByMaster(r hbasemodel.ProbedRegion) bool {
	return r.Table == metaTable || r.Table == "hbase:namespace"
}

func masterNotReady(x *evaluation) {
	active, m := x.Snapshot.Masters.Active, x.probedMaster()
	if m == nil || m.Readiness.State == hbasemodel.MasterReady {
		return
	}
	f := finding{subject: m.Server.String(), since: active.Since, znodes: []string{active.Origin.Path}}
	f.early = Warning
	if m.At.Sub(active.Since) < x.t.NotReady {
		f.hold = untilNextAnswer
	}
	f.summary = "The active master " + m.Server.Address() + " is "
	awaited := slices.IndexFunc(x.probes.Strays, awaitedByMaster)
	switch {
	case m.Readiness.State == hbasemodel.MasterNotRunning:
		f.summary += "not running yet"
		if f.hold != 0 { // every start passes through this state
			break
		}
		f.detail = " It probably waits for HDFS, which may be in safe mode."
		f.advice = "Run `hdfs dfsadmin -safemode get`. If safe mode is on, `hdfs dfsadmin -report` shows missing " +
			"DataNodes and blocks. The master continues by itself when HDFS leaves safe mode. If HDFS is well, " +
			"look in the master's log."
	case awaited >= 0 && x.Snapshot.MasterProcedures() != nil:
		r := x.probes.Strays[awaited]
		f.affected = 1 // so that the history keeps this message, and not a vaguer one that follows
		f.summary += "still initializing"
		f.detail = fmt.Sprintf(" It waits for %s (region %s), which is recorded on the "+
			"dead server %s.", r.Table, r.Encoded, r.Server)
		f.advice = "The master has no procedure for it. Check that its log says \"is NOT online\". "
		switch {
		case r.Table != metaTable:
			f.advice += "Then " + x.recoverForMaster(r.Server)
		case x.metaOfFormerRoot():
			f.detail += " The cluster's id has changed since, so hbase.rootdir is empty or not the earlier one."
			f.advice = fixRoot()
		default:
			f.advice += checkRoot() + x.recoverForMaster(r.Server)
		}
	default:
		if m.At.Sub(active.Since) < x.t.Starting { // a large cluster may take this long
			f.severity = Warning
			if m.Advancing {
				f.hold = untilNextAnswer
			}
		}
		f.summary += "still initializing"
		if at := slices.IndexFunc(m.Transitions, awaitedByMaster); at >= 0 {
			r := m.Transitions[at]
			f.detail += fmt.Sprintf(" It waits for %s (region %s), which is %s.", r.Table, r.Encoded, r.State)
		} else if m.Step != "" {
			f.detail += fmt.Sprintf(" Its current step is %q.", m.Step)
		}
		if p := x.procedure(recoversServer); p != nil {
			f.detail, f.advice = fmt.Sprintf("%s It is running %s.", f.detail, p), waitAdvice(p)
		} else if f.hold == 0 && x.Snapshot.MasterProcedures() == nil { // HBase 2.2 lists none before it is ready
			f.advice = x.adviceByLog()
			if x.metaOfFormerRoot() {
				f.advice = "If its log keeps saying \"is NOT online\", hbase.rootdir is empty or wrong. " + fixRoot()
			}
		}
		meta := serverstate.Meta(x.Snapshot)
		if meta != nil && !serverstate.Serves(meta) || slices.ContainsFunc(m.Transitions, awaitedByMaster) {
			x.blameSettings(&f, metaTable)
		}
	}
	x.add(f)
}

// recoverForMaster advises the recovery of a dead server that keeps the master from becoming ready.
func (x *evaluation) recoverForMaster(dead payload.ServerName) string {
	return x.hbck2("-s scheduleRecoveries", dead.String()) + "." + replaysWALs + reusedIDs +
		" The master looks again at growing intervals, so restart it if it has waited for long."
}

// adviceByLog advises checking in the master's log whether it is recovering the dead server of a region that it needs.
// It returns "" if there is no such region.
func (x *evaluation) adviceByLog() string {
	if x.probes.Census == nil || x.isHBase1() {
		return ""
	}
	for _, g := range x.probes.Census.Unavailable {
		if g.Fault == hbasemodel.RegionOnDeadServer && awaitedByMaster(hbasemodel.ProbedRegion{Table: g.Table}) {
			return fmt.Sprintf("The master may still be recovering the server of %s, so look in its log. Only if that "+
				"says \"%s has no matching ServerCrashProcedure\", %s", g.Table, g.Server, x.recoverForMaster(g.Server))
		}
	}
	return ""
}

// regionNames names up to two regions, such as "a1b2 of orders", optionally with their states. If there are more, it
// counts them by table.
func regionNames(regions []hbasemodel.ProbedRegion, state bool) string {
	var names []string
	if len(regions) > 2 {
		byTable := map[string]int{}
		for _, r := range regions {
			byTable[r.Table]++
		}
		for _, table := range slices.Sorted(maps.Keys(byTable)) {
			names = append(names, count(byTable[table], "region", "regions")+" of table "+table)
		}
		return listSome(names)
	}
	for i, r := range regions {
		if names = append(names, r.Encoded+" of "+r.Table); state {
			names[i] += " (" + r.State + ")"
		}
	}
	return listSome(names)
}

func stuckRegions(x *evaluation) {
	m := x.readyMaster()
	if m == nil {
		return
	}
	f := finding{subject: "regions in transition", merged: true}
	var stuck []hbasemodel.ProbedRegion
	for _, r := range m.Transitions { // the oldest first
		if m.At.Sub(r.Since) < x.t.Transition {
			break
		}
		if x.atRest(r) || !x.wants(r.Table, r.Server.String()) {
			continue
		}
		stuck = append(stuck, r)
		if strings.HasPrefix(r.Table, "hbase:") {
			f.severity = Critical
		}
	}
	if len(stuck) > 0 {
		f.since, f.affected = stuck[0].Since, len(stuck)
		f.summary = count(len(stuck), "region is", "regions are") + " stuck in transition"
		f.detail = fmt.Sprintf(" That has lasted for more than %s: %s.",
			ongoing(x.t.Transition), regionNames(stuck, true))
		x.blameSettings(&f, stuck[0].Table)
		x.add(f)
	}
}

// atRest reports whether a region that the master lists as in transition is neither opening nor closing. An open one
// waits for its turn. Since HBASE-28158, the master also lists regions that need no server, if their last one is dead.
// A5 reports a closed region that should be open.
func (x *evaluation) atRest(r hbasemodel.ProbedRegion) bool {
	switch r.State {
	case payload.RegionOpen.String(), payload.RegionClosed.String(), payload.RegionSplit.String(),
		payload.RegionMerged.String():
		return true
	}
	return r.State == payload.RegionOffline.String() &&
		slices.ContainsFunc(x.Snapshot.Tables.Rows, func(t *hbasemodel.Table) bool {
			return t.Name == r.Table && t.State == payload.TableDisabled
		})
}

func strayRegions(x *evaluation) {
	if x.readyMaster() == nil { // A1 reports the cause
		return
	}
	x.needRegions("some regions")
	byServer := map[payload.ServerName][]hbasemodel.ProbedRegion{}
	for _, r := range x.probes.Strays {
		if x.wants(r.Table, r.Server.String()) {
			byServer[r.Server] = append(byServer[r.Server], r)
		}
	}
	for server, regions := range byServer {
		f := finding{subject: server.String(), merged: true, affected: len(regions)}
		f.summary = count(len(regions), "region is", "regions are") + " recorded on a dead server"
		f.detail = fmt.Sprintf(" hbase:meta names %s for %s.", server, regionNames(regions, false))
		if x.Snapshot.MasterProcedures() != nil {
			f.advice = "The master has no procedure for this server, so " +
				x.hbck2("scheduleRecoveries", server.String()) + "." + replaysWALs + reusedIDs
		}
		x.add(f)
	}
}

func disagreements(x *evaluation) {
	m := x.readyMaster()
	if m == nil {
		return
	}
	for _, s := range m.Unlisted {
		if r := x.servers[s]; r != nil && x.latestAt(s) == s { // R1 reports an earlier process
			x.add(finding{
				subject: s.String(), znodes: []string{r.Origin.Path},
				summary: s.Address() + " has a znode, but the master does not count it as live",
			})
		}
	}
	for _, s := range m.Ghosts {
		if x.servers[s] == nil {
			x.add(finding{
				subject: s.String(), znodes: []string{x.path("rs")},
				summary: fmt.Sprintf("The master counts %s as live, but it has no znode", s),
			})
		}
	}
}
