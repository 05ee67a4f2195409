package doctor

import (
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// The advice after a mass expiry, depending on what is known about it.
const (
	restartThem = " Start the servers again when the cause is fixed."
	checkKiller = "Find out what killed the processes: look in their logs, and in the kernel's log (`dmesg`) for the " +
		"OOM killer. A deployment may have restarted them, too." + restartThem
	checkShared = "Check what these servers share: the machine, or the rack with its switch and its power supply." +
		restartThem
	checkMember = "Check that member of the quorum and its network. Then find out why the servers did not move to " +
		"another member: hbase.zookeeper.quorum has to list all of them." + restartThem
	checkQuorum = "Check the quorum first: `hquorum incident`, and the metrics of its disks and its network. Then " +
		"check the switches between the quorum and the servers." + restartThem
	checkReturn = "To see why the quorum was down, run `hquorum incident`. If the servers still ran, check that " +
		"hbase.zookeeper.quorum names its present members." + restartThem
	startAfterRestore = "That ends all sessions, and a server stops when its session has ended. Start HBase again: " +
		"first its masters, then its region servers."
)

func massExpiry(x *examination) {
	mass := x.together(x.wantedDown())
	all := len(x.Snapshot.RegionServers.Rows) + len(mass)
	if len(mass) < x.t.MassCount && (len(mass) < 2 || float64(len(mass)) < x.t.MassShare*float64(all)) {
		return
	}
	f := finding{subject: x.path("rs"), merged: true, since: mass[len(mass)-1].Left, extent: len(mass)}
	var names []string
	var lost, others []serverstate.Placement
	crashed, orphaned := true, true
	for _, d := range mass {
		crashed = crashed && d.Connection == hbasemodel.ConnectionEnded
		orphaned = orphaned && d.Cause == hbasemodel.CauseShimDied
		names, f.znodes = append(names, short(d.Name)), few(append(f.znodes, d.Path))
		lost = append(lost, serverstate.Placement{Host: d.Server.Host, Address: d.Address, Member: d.Keeper()})
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		others = append(others, x.kin(r.Server))
	}
	slices.Sort(names)
	bonds, what := serverstate.FindSharedDomains(lost, others), "lost their sessions"
	if crashed { // a stall leaves connections open, or clients come back after it
		what = "crashed"
	}
	who := bonds.Describe(len(mass), "region servers")
	if known := x.Snapshot.Departures.Rows; len(known) >= hbasemodel.MostDepartures &&
		known[len(known)-1] == mass[len(mass)-1] {
		who = "at least " + count(len(mass), "region server", "region servers")
	}
	if !slices.ContainsFunc(mass, func(d *hbasemodel.Leaver) bool { return !serverstate.Restored(d) }) {
		f.summary = count(len(mass), "region server", "region servers") + " " + departureVerb(mass[0])
		f.advice = startAfterRestore
		x.add(f)
		return
	}
	f.summary = fmt.Sprintf("%s %s within %s of each other", textfmt.Capitalize(who), what,
		textfmt.Duration(max(mass[0].Left.Sub(f.since), millis(1))))
	if len(bonds) == 0 { // otherwise what they share says more than a few names
		f.summary += ": " + some(names)
	}
	switch suffered := x.othersSuffered(mass); {
	case crashed:
		f.advice = checkKiller
	case orphaned && len(others) == 0:
		f.detail += " They did not come back after their hquorum servers had stopped."
		f.advice = checkReturn
	case suffered != "":
		f.detail += " " + suffered + " Suspect the quorum or the network."
		f.advice = checkQuorum
	default:
		f.detail += " The other servers kept their sessions."
		if bonds.Has(serverstate.MemberDomain) && len(bonds) == 1 {
			f.advice = checkMember
		} else if len(bonds) > 0 {
			f.advice = checkShared
		}
	}
	x.add(f)
}

// timedOut reports whether a server's session expired recently.
func (x *examination) timedOut(d *hbasemodel.Leaver) bool {
	return x.recent(d.Left, x.t.Recent) && (d.Cause == hbasemodel.CauseExpired || d.Cause == hbasemodel.CauseShimDied)
}

// together returns the largest set of the servers that expired within one session timeout for no known reason. Both
// lists have the latest first.
func (x *examination) together(down []*hbasemodel.Leaver) (mass []*hbasemodel.Leaver) {
	expired := slices.DeleteFunc(slices.Clone(down), func(d *hbasemodel.Leaver) bool {
		return !x.timedOut(d) || d.Exit == hbasemodel.ExitAborted
	})
	end := 0
	for i, latest := range expired {
		window := millis(max(latest.TimeoutMs, 1000))
		for end = max(end, i); end < len(expired) && latest.Left.Sub(expired[end].Left) <= window; {
			end++
		}
		if end-i > len(mass) {
			mass = expired[i:end]
		}
	}
	return mass
}

// othersSuffered describes how the servers outside mass were affected. It returns "" if they were not.
func (x *examination) othersSuffered(mass []*hbasemodel.Leaver) string {
	survivors := x.Snapshot.RegionServers.Rows
	silent := 0
	for _, r := range survivors {
		if s := x.sessions[r.Session]; s != nil &&
			(!s.SilentSince.IsZero() || float64(s.SilenceMs) > x.t.NearExpiry*float64(s.TimeoutMs)) {
			silent++
		}
	}
	masterToo := slices.ContainsFunc(x.Snapshot.Departures.Rows, func(d *hbasemodel.Leaver) bool {
		return d.Role == hbasemodel.RoleMaster && x.timedOut(d) && d.Left.Sub(mass[0].Left).Abs() <= millis(d.TimeoutMs)
	})
	switch {
	case silent > 0 && 2*silent >= len(survivors):
		return fmt.Sprintf("%d of the other %d fell silent, too.", silent, len(survivors))
	case len(survivors) == 0 && (masterToo || len(x.masters) == 0):
		return "No other server is left."
	}
	return ""
}
