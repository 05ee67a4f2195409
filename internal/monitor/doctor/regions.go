package doctor

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// maxUnavailable is how long a region may be unavailable while HBase may still be moving or recovering it.
const maxUnavailable = 45 * time.Second

// untilNextAnswer is the hold of a finding that only a later answer of HBase can raise.
const untilNextAnswer = math.MaxInt64

const metaTable = "hbase:meta"

// readRegions notes what a part of the rule at work lacks to see all regions.
func (x *examination) readRegions(part string) {
	x.skip(part, x.probes.Unread)
	x.without(census, x.probes.Census == nil)
	x.without(metaRows, x.probes.Unread != "")
}

// unavailable returns the regions with one of these faults, the oldest first.
func (x *examination) unavailable(faults ...hbasemodel.RegionFault) (groups hbasemodel.RegionGroups) {
	x.readRegions("")
	if x.probes.Census != nil {
		for _, g := range x.probes.Census.Unavailable {
			if slices.Contains(faults, g.Fault) && x.wants(g.Table) {
				groups = append(groups, g)
			}
		}
	}
	return groups
}

// lasts reports whether a fault is more than HBase's normal work. A server that is stopping denies its regions before
// the master has a procedure for them.
func (x *examination) lasts(g hbasemodel.RegionGroup) bool {
	if g.Abandoned && g.Fault != hbasemodel.RegionNotServed {
		return true
	}
	at, p := x.probes.Census.At, x.procedureOf(g)
	return at.Sub(g.Since) >= maxUnavailable || p != nil && x.probes.Master.At.Sub(p.Since) >= maxUnavailable
}

// reportRegions adds one finding for all groups. It is early until one of them lasts, and then describes that one.
func (x *examination) reportRegions(subject string, groups hbasemodel.RegionGroups) {
	if len(groups) == 0 {
		return
	}
	first := slices.IndexFunc(groups, x.lasts)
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
		f.extent += g.Count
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

func offlineRegions(x *examination) {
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

func brokenChains(x *examination) {
	x.reportRegions(metaTable, x.unavailable(hbasemodel.RegionMissing, hbasemodel.RegionOverlapping))
}

// faultText says what is wrong with the first region of a group.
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
func (x *examination) regionAdvice(g hbasemodel.RegionGroup) string {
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
