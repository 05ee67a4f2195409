package doctor

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the checks for unavailable regions and stuck procedures (A5 to A7, which assignment.go declares), and
// chooses the advice for them: to wait for the master, to change a setting that leaves a region without a server, or to
// repair with HBCK2.

// maxUnavailable is how long a region may be unavailable while HBase may still be moving or recovering it.
const maxUnavailable = 45 * time.Second

// untilNextAnswer is the hold of a finding that only a later answer of HBase can raise.
const untilNextAnswer = math.MaxInt64

const metaTable = "hbase:meta"

// needRegions notes that a part of the current rule is incomplete if not all regions could be read.
func (x *evaluation) needRegions(part string) {
	x.skip(part, x.probes.Unread)
	x.markLacking(regionCounts, x.probes.Census == nil)
	x.markLacking(metaRows, x.probes.Unread != "")
}

// unavailable returns the regions with one of these faults, the oldest first.
func (x *evaluation) unavailable(faults ...hbasemodel.RegionFault) (groups hbasemodel.RegionGroups) {
	x.needRegions("")
	if x.probes.Census != nil {
		for _, g := range x.probes.Census.Unavailable {
			if slices.Contains(faults, g.Fault) && !x.hasReopened(g) && x.wants(g.Table) {
				groups = append(groups, g)
			}
		}
	}
	return groups
}

// hasReopened reports whether a fault of hbase:meta comes from a reading that its znode has since contradicted. The
// next reading can be over a minute late if the member that makes the calls hangs.
func (x *evaluation) hasReopened(g hbasemodel.RegionGroup) bool {
	meta := serverstate.Meta(x.Snapshot)
	return g.Table == metaTable && meta != nil && serverstate.Serves(meta) &&
		(g.Fault != hbasemodel.RegionNotServed || g.Server != meta.Server)
}

// isPersistent reports whether a fault is more than a passing state of HBase's normal work. A server that is stopping
// stops serving its regions before the master has a procedure for them.
func (x *evaluation) isPersistent(g hbasemodel.RegionGroup) bool {
	if g.Abandoned && g.Fault != hbasemodel.RegionNotServed {
		return true
	}
	at, p := x.probes.Census.At, x.procedureOf(g)
	return at.Sub(g.Since) >= maxUnavailable || p != nil && x.probes.Master.At.Sub(p.Since) >= maxUnavailable
}

// reportRegions adds one finding for all groups. The finding is early until one group is persistent, and then describes
// that group.
func (x *evaluation) reportRegions(subject string, groups hbasemodel.RegionGroups) {
	if len(groups) == 0 {
		return
	}
	first := slices.IndexFunc(groups, x.isPersistent)
	g := groups[max(first, 0)]
	f := finding{subject: subject, merged: true, early: Warning, since: groups[0].Since, advice: x.regionAdvice(g)}
	if first < 0 {
		f.hold = untilNextAnswer
	}
	f.summary, f.detail = groups.String(), fmt.Sprintf(" In %s, %s.", g.Table, faultText(g))
	if subject == g.Table {
		f.znodes = []string{x.path("meta-region-server")}
	}
	for _, g := range groups {
		f.affected += g.Count
	}
	needsNoServer := g.Fault == hbasemodel.RegionMissing || g.Fault == hbasemodel.RegionOverlapping ||
		g.Fault == hbasemodel.RegionNotServed
	blamed := !needsNoServer && x.blameSettings(&f, g.Table)
	if p := x.procedureNear(g); p != nil && !blamed {
		f.detail += fmt.Sprintf(" The master is running %s.", withoutRegion(*p, firstName(g)))
	}
	x.add(f)
}

// withoutRegion returns a procedure without the name of a region that the reader already knows.
func withoutRegion(p hbasemodel.MasterProcedure, region string) hbasemodel.MasterProcedure {
	if p.Region == region {
		p.Region = ""
	}
	if p.WaitsFor != nil {
		p.WaitsFor = new(withoutRegion(*p.WaitsFor, region))
	}
	return p
}

func firstName(g hbasemodel.RegionGroup) string {
	return strings.Join(g.Names[:min(len(g.Names), 1)], "")
}

func offlineRegions(x *evaluation) {
	groups := x.unavailable(hbasemodel.RegionInTransition, hbasemodel.RegionClosed, hbasemodel.RegionOnDeadServer,
		hbasemodel.RegionNotServed, hbasemodel.RegionNotOpen)
	// While hbase:meta is offline, nothing is known about the other regions.
	subject := "offline regions"
	if len(groups) == 1 && groups[0].Table == metaTable {
		subject = metaTable
	}
	x.reportRegions(subject, slices.DeleteFunc(groups, func(g hbasemodel.RegionGroup) bool {
		return g.Abandoned && g.Fault == hbasemodel.RegionOnDeadServer // A1 or A3 reports them
	}))
}

func holesAndOverlaps(x *evaluation) {
	x.reportRegions(metaTable, x.unavailable(hbasemodel.RegionMissing, hbasemodel.RegionOverlapping))
}

// faultText describes what is wrong with the first region of a group.
func faultText(g hbasemodel.RegionGroup) string {
	name := firstName(g)
	switch g.Fault {
	case hbasemodel.RegionMissing:
		return name + " have no region"
	case hbasemodel.RegionNotOpen:
		return name + " are on no region server"
	case hbasemodel.RegionOverlapping:
		return "region " + name + " shares rows with another"
	case hbasemodel.RegionOnDeadServer:
		return fmt.Sprintf("region %s was on %s, which is down", name, g.Server)
	case hbasemodel.RegionNotServed:
		return fmt.Sprintf("region %s is recorded on %s, which does not serve it", name, g.Server.Address())
	case hbasemodel.RegionInTransition:
		return "region " + name + " is opening or closing"
	}
	return "region " + name + " is closed"
}

// regionAdvice returns a repair only for regions that the master has abandoned. It returns "" for the rule's advice.
func (x *evaluation) regionAdvice(g hbasemodel.RegionGroup) string {
	switch p := x.procedureNear(g); {
	case p != nil:
		return waitAdvice(p)
	case g.Fault == hbasemodel.RegionNotServed && g.Table == metaTable:
		return "Look in the log of " + g.Server.Address() + " for a long pause, or for trouble with HDFS."
	case !g.Abandoned || x.Snapshot.MasterProcedures() == nil:
		return ""
	case x.awaitsRecovery():
		return recoverFirst
	case g.Fault == hbasemodel.RegionNotServed:
		return "If another region server's web UI lists the region, run `move 'REGION'` in `hbase shell`, which " +
			"corrects hbase:meta. Otherwise look in the log of " + g.Server.Address() + ". Unless it is stopping or " +
			"waits for HDFS, restart it, so that the master assigns its regions again."
	case g.Fault == hbasemodel.RegionNotOpen:
		return "The master has no procedure for this table. The table's page in the master's web UI shows the " +
			"regions of these rows, and their states. Search the master's log for their names."
	case g.Fault == hbasemodel.RegionOverlapping:
		return "The master has no procedure for this table. Compare the regions' rows in hbase:meta with their " +
			"folders in HDFS, to find the one that does not belong. Both may have data, so back them up first."
	case g.Fault == hbasemodel.RegionMissing:
		if !strings.Contains(g.Table, ":") { // HBCK2 would take the name for a namespace
			g.Table = "default:" + g.Table
		}
		return "If a region server's web UI still lists the region, run `move 'REGION'` in `hbase shell`, which " +
			"writes its row again. Otherwise " + x.hbck2("reportMissingRegionsInMeta", g.Table) + ", which changes " +
			"nothing. It also lists folders that splits and merges have left, so compare them with the hole before " +
			"you follow \"Missing Regions in hbase:meta\" in HBCK2's README. Do not begin with fixMeta: it fills " +
			"the hole with an empty region."
	case g.Fault == hbasemodel.RegionInTransition:
		return "The master has no procedure for this table. Search its log for the region, to find the server that " +
			"was opening or closing it. If that server runs, restart it. Otherwise see scheduleRecoveries in " +
			"HBCK2's README. Do not assign the region by hand: that server may have edits that are only in its WAL."
	}
	return "The master has no procedure for this table. Check that nobody has closed the regions on purpose, that " +
		"no region server's web UI lists them, and that HBase's folder WALs has none of a dead server. Then " +
		x.hbck2("assigns", g.Names...) + ". If the master refuses, its log says why. Do not override that." +
		reusedIDs
}

// maxProcedureStep is how long a procedure, or the child that it waits for, may take.
const maxProcedureStep = 2 * time.Minute

// procedure returns the master's oldest procedure that matches. It returns nil if none is known.
func (x *evaluation) procedure(matches func(hbasemodel.MasterProcedure) bool) *hbasemodel.MasterProcedure {
	if all := x.Snapshot.MasterProcedures(); all != nil {
		if i := slices.IndexFunc(all.Rows, matches); i >= 0 {
			return &all.Rows[i]
		}
	}
	return nil
}

func recoversServer(p hbasemodel.MasterProcedure) bool { return p.Table == "" && p.Server.Host != "" }

// procedureOf returns a procedure that works on one of these very regions, or on their dead server, or nil.
func (x *evaluation) procedureOf(g hbasemodel.RegionGroup) *hbasemodel.MasterProcedure {
	return x.procedure(func(p hbasemodel.MasterProcedure) bool {
		return recoversServer(p) && p.Server == g.Server || slices.Contains(g.Names, p.Region)
	})
}

// procedureNear returns the procedure that is most likely to hold up some regions, or nil.
func (x *evaluation) procedureNear(g hbasemodel.RegionGroup) *hbasemodel.MasterProcedure {
	if g.Abandoned { // that answer is newer
		return nil
	}
	sameTable := func(p hbasemodel.MasterProcedure) bool { return p.Table == g.Table }
	return cmp.Or(x.procedureOf(g), x.procedure(sameTable), x.procedure(recoversServer))
}

// waitAdvice explains how to find what holds up a procedure.
func waitAdvice(p *hbasemodel.MasterProcedure) string {
	last := cmp.Or(p.WaitsFor, p)
	advice := fmt.Sprintf("HBase is still working on this, and continues by itself when the cause is gone. Check "+
		"HDFS: `hdfs dfsadmin -report` shows free space, safe mode and missing DataNodes. Then search the master's "+
		"log for \"pid=%d\"", last.ID)
	switch {
	case last.WAL != "":
		return advice + ", and the region servers' logs for the WAL's name. Leave the WAL in place unless they " +
			"show that it is corrupt: it may have the only copy of its edits."
	case last.Region != "":
		return advice + ", and the region servers' logs for that region. The usual causes are a server that " +
			"hangs, a missing class or codec, and a damaged HFile."
	}
	return advice + "."
}

// whyUnlisted explains why a master's procedures are not known.
func whyUnlisted(m *hbasemodel.MasterProbe) string {
	switch {
	case m.Coprocessor != "":
		return "asking for the master's procedures would run its coprocessor " + m.Coprocessor
	case m.ProceduresPaused:
		return "the master's list of procedures is very large or slow, so hquorum asks for it less often"
	}
	return "the master does not list its procedures; with access control, that needs admin rights"
}

func stuckProcedures(x *evaluation) {
	m := x.readyMaster()
	if m == nil {
		return
	}
	if m.Procedures == nil {
		x.skip("", whyUnlisted(m))
		x.lacked |= procedureList
		return
	}
	for _, p := range m.Procedures.Rows {
		// A lock lasts as long as its owner wants.
		if step := cmp.Or(p.WaitsFor, &p); p.Class != "LockProcedure" && m.At.Sub(step.Since) >= maxProcedureStep {
			f := finding{
				subject: fmt.Sprint("procedure ", p.ID), since: p.Since, advice: waitAdvice(&p),
				aliases: []string{p.Table, p.Server.String()},
				summary: fmt.Sprintf("%s %d is stuck", p.Class, p.ID),
				detail:  fmt.Sprintf(" The master has not finished %s.", p),
			}
			if step.Region != "" {
				x.blameSettings(&f, step.Table)
			}
			x.add(f)
		}
	}
}

// idleSince reports whether the master was asked well after a time, and had no procedure that may affect a table.
func (x *evaluation) idleSince(at time.Time, table string) bool {
	const margin = 5 * time.Second // for the clocks of different members
	all, m := x.Snapshot.MasterProcedures(), x.probes.Master
	affects := func(p hbasemodel.MasterProcedure) bool { return p.Table == "" || p.Table == table }
	return all != nil && all.Count == len(all.Rows) && m.Readiness.State == hbasemodel.MasterReady &&
		!at.IsZero() && m.At.Sub(at) > margin && x.procedure(affects) == nil
}

const defaultGroup = "default"

// blameSettings reports whether the operator's own settings leave no server for a table's regions. If so, it adds that
// to a finding about them, and replaces its advice.
func (x *evaluation) blameSettings(f *finding, table string) bool {
	group, servers := x.serversFor(table)
	switch {
	case x.inMaintenanceMode() && !strings.HasPrefix(table, "hbase:"):
		f.detail += " The master is in maintenance mode, in which it opens only system tables."
		f.advice = "When your repair is done, restart the master without hbase.master.maintenance_mode."
	case len(servers) == 0 && group != defaultGroup:
		f.detail += " The table's rsgroup, " + group + ", has no live server."
		f.advice = "Start a server of that group, or add one to it: `move_servers_rsgroup` in `hbase shell`."
	case len(servers) > 0 && !slices.ContainsFunc(servers, takesRegions):
		which := "Every live region server"
		if len(servers) < len(x.Snapshot.RegionServers.Rows) {
			which += " of the table's rsgroup, " + group + ","
		}
		f.detail += " " + which + " is decommissioned, and so takes no regions."
		f.advice = "Run `recommission_regionserver '" + servers[0].Name + "'` in `hbase shell`, or start another " +
			"region server."
	default:
		return false
	}
	return true
}

func takesRegions(r *hbasemodel.RegionServer) bool { return !r.Draining }

func (x *evaluation) inMaintenanceMode() bool {
	active, m := x.Snapshot.Masters.Active, x.probes.Master
	return active != nil && m != nil && m.Epoch == active.Epoch && m.MaintenanceMode
}

// serversFor returns a table's rsgroup, and its live servers. Without rsgroups, all are in the default one.
func (x *evaluation) serversFor(table string) (group string, servers []*hbasemodel.RegionServer) {
	group, groupOf := defaultGroup, map[string]string{}
	for _, g := range x.Snapshot.Groups.Rows {
		if g.Name == defaultGroup { // its znode does not list the servers that have joined since it was written
			continue
		}
		if slices.Contains(g.Tables, table) {
			group = g.Name
		}
		for _, address := range g.Servers {
			groupOf[address] = g.Name
		}
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		if cmp.Or(groupOf[r.Server.Address()], defaultGroup) == group {
			servers = append(servers, r)
		}
	}
	return group, servers
}

// beforeHBCK2 are the releases of HBase 2 whose masters lack the calls that HBCK2 makes.
var beforeHBCK2 = []string{"2.0.0", "2.0.1", "2.0.2", "2.1.0", "2.1.1"}

// version returns the master's version of HBase, or else a region server's, or "".
func (x *evaluation) version() string {
	if m := x.probes.Master; m != nil && m.Version != "" {
		return m.Version
	}
	if servers := x.Snapshot.RegionServers.Rows; len(servers) > 0 {
		return servers[0].Version
	}
	return ""
}

func (x *evaluation) isHBase1() bool { return strings.HasPrefix(x.version(), "1.") }

// hbck2 returns the advice to run a command of HBCK2. The names are untrusted, so one that is not safe in a shell is
// replaced with NAME.
func (x *evaluation) hbck2(command string, names ...string) string {
	for _, name := range names {
		if !plainHost(strings.ReplaceAll(name, ",", "")) || strings.HasPrefix(name, "-") {
			name = "NAME"
		}
		command += " " + name
	}
	advice := "run `hbase hbck -j hbase-hbck2.jar " + command + "`"
	if slices.Contains(beforeHBCK2, x.version()) {
		return "upgrade HBase, because " + x.version() + " is too old for HBCK2, and " + advice
	}
	if v := x.version(); !strings.HasPrefix(v, "2.2.") && !strings.HasPrefix(v, "2.6.") {
		return advice + " (tested only with HBase 2.2 and 2.6)"
	}
	return advice
}

// recoverFirst replaces a repair while awaitsRecovery is true.
const recoverFirst = "Repair nothing here until the master has recovered the dead servers, whose WALs may have " +
	"edits for these regions. Then ask the doctor again."

// awaitsRecovery reports whether any region is still recorded on a dead server.
func (x *evaluation) awaitsRecovery() bool {
	onDead := func(g hbasemodel.RegionGroup) bool { return g.Fault == hbasemodel.RegionOnDeadServer }
	return x.probes.Census != nil && slices.ContainsFunc(x.probes.Census.Unavailable, onDead)
}

// stoppingRules may advise stopping a region server.
var stoppingRules = []string{"R6", "R11", "A1", "A3", "A4", "A5", "C1", "C4", "P1"}

// warnOfClaims prefixes the advice of stoppingRules with a warning while P7 fires. Otherwise an operator who starts at
// the top might stop a server whose replication queue no other server can claim.
func warnOfClaims(all []Anomaly) {
	if !slices.ContainsFunc(all, func(a Anomaly) bool { return a.Rule == "P7" }) {
		return
	}
	for i, a := range all {
		if slices.Contains(stoppingRules, a.Rule) {
			all[i].Advice = "Read P7 before you stop a region server. " + a.Advice
		}
	}
}
