package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the checks for servers that have left: servers that are down (R13, M9), sessions that expired together
// (R5), and restart loops (R12). regionservers.go and masters.go declare these rules.

// wantedDown returns the failed region servers for this run of a rule, the latest first.
func (x *evaluation) wantedDown() []*hbasemodel.Leaver {
	return slices.DeleteFunc(slices.Clone(x.down), func(l *hbasemodel.Leaver) bool {
		return !x.wants(l.Name, hostOf(l.Address))
	})
}

// serversDown reports all failed region servers as one finding. Its message describes the first one that aborted, if
// any, because an abort has a reason.
func serversDown(x *evaluation) {
	down := x.wantedDown()
	if len(down) == 0 {
		return
	}
	slices.Reverse(down)
	aborted := func(l *hbasemodel.Leaver) bool { return l.Exit == hbasemodel.ExitAborted }
	lead := down[max(slices.IndexFunc(down, aborted), 0)]
	f := finding{subject: x.path("rs"), merged: true, since: down[0].Left, affected: len(down)}
	var names []string
	alike, fate := true, serverstate.DepartureKey(lead)
	for _, l := range down {
		names, alike = append(names, short(l.Name)), alike && serverstate.DepartureKey(l) == fate
	}
	who := "Region server " + names[0]
	if len(down) > 1 {
		who, f.detail = textfmt.Number(len(down))+" region servers", " They are "+listSome(names)+"."
	}
	if len(x.servers) == 0 && x.Snapshot.Cluster.Up {
		f.severity = Critical
		if len(down) > 1 {
			who = "All " + who
		}
	}
	f.summary = who + " " + departureVerb(lead)
	cause := ""
	if !alike {
		f.summary, cause = who+" are down", " "+short(lead.Name)+" "+departureVerb(lead)+"."
	}
	if x.belongsToJob() {
		f.advice = "Check the logs of the workers that are down, and start them again. If one is gone for good, add " +
			textfmt.SilenceOption("R13=HOST") + "."
	} else if alike && serverstate.Restored(lead) {
		f.advice = startAfterRestore
	}
	if lead.AbortReason != "" {
		cause += " The reason: " + lead.AbortReason + "."
		f.advice = "Fix the cause first: search the log of " + short(lead.Name) + " for \"ABORTING\". Then start " +
			"the servers that are down."
	}
	f.detail = cause + f.detail
	x.add(f)
}

// lastMaster reports a master that is down while no backup is left.
func lastMaster(x *evaluation) {
	active := x.Snapshot.Masters.Active
	if active == nil || len(x.masters) > 1 || !x.Snapshot.Cluster.HasHBase() {
		return
	}
	down := serverstate.MissingMasters(x.Snapshot, x.Now)
	restarted := slices.ContainsFunc(x.Snapshot.Departures.Rows, func(l *hbasemodel.Leaver) bool {
		return l.Server.SameAddress(active.Server)
	})
	if len(down) == 0 || !restarted && active.Server.StartTime().After(earliestDeath(down[0])) { // it is a replacement
		return
	}
	l := down[0]
	f := finding{subject: l.Name, since: l.Left, znodes: []string{x.path("backup-masters")}}
	f.summary, f.detail = "No backup master is left", " "+short(l.Name)+" "+departureVerb(l)+"."
	if !l.Failed() || !serverstate.Unplanned(l) && x.recent(l.Left, x.t.Recent) { // it may be restarting
		f.severity = Info
	}
	x.add(f)
}

// earliestDeath returns the earliest time at which a server may have died. Its session can outlive it by minutes.
func earliestDeath(l *hbasemodel.Leaver) time.Time {
	const restart = time.Minute // a quorum that restarts counts each timeout anew, and may start after the new master
	switch {
	case l.Cause != hbasemodel.CauseExpired && l.Cause != hbasemodel.CauseShimDied:
		return l.Left
	case l.Cause == hbasemodel.CauseExpired && !l.Heard.IsZero():
		return l.Heard
	}
	return later(l.Left.Add(-millis(l.TimeoutMs)-restart), l.Since)
}

// abandonAdvice explains how to stop monitoring a cluster that has no server left. It returns "" unless the quorum has
// other clusters.
func (x *evaluation) abandonAdvice() string {
	if len(x.masters)+len(x.servers) > 0 || len(x.Parents) < 2 {
		return ""
	}
	return " If you have given this cluster up, name only the others in " +
		textfmt.FlagOrField("hquorum's --znode-parent", "lookout.Options.Parents") + "."
}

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

func massExpiry(x *evaluation) {
	mass := x.expiredTogether(x.wantedDown())
	all := len(x.Snapshot.RegionServers.Rows) + len(mass)
	if len(mass) < x.t.MassCount && (len(mass) < 2 || float64(len(mass)) < x.t.MassShare*float64(all)) {
		return
	}
	f := finding{subject: x.path("rs"), merged: true, since: mass[len(mass)-1].Left, affected: len(mass)}
	var names []string
	var lost, others []serverstate.Placement
	crashed, orphaned := true, true
	for _, d := range mass {
		crashed = crashed && d.Connection == hbasemodel.ConnectionEnded
		orphaned = orphaned && d.Cause == hbasemodel.CauseShimDied
		names, f.znodes = append(names, short(d.Name)), capPaths(append(f.znodes, d.Path))
		lost = append(lost, serverstate.Placement{Host: d.Server.Host, Address: d.Address, Member: d.Keeper()})
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		others = append(others, x.placement(r.Server))
	}
	slices.Sort(names)
	domains, what := serverstate.FindSharedDomains(lost, others), "lost their sessions"
	if crashed { // a stall leaves connections open, or clients come back after it
		what = "crashed"
	}
	who, which := count(len(mass), "region server", "region servers"), listSome(names)
	if known := x.Snapshot.Departures.Rows; len(known) >= hbasemodel.MostDepartures &&
		known[len(known)-1] == mass[len(mass)-1] {
		who = "At least " + who
	} else if len(domains) > 0 { // the shared domain is more useful than a few names
		which = strings.TrimSuffix(domains.Describe(len(mass), "region servers"), ",")
	}
	if !slices.ContainsFunc(mass, func(d *hbasemodel.Leaver) bool { return !serverstate.Restored(d) }) {
		f.summary = count(len(mass), "region server", "region servers") + " " + departureVerb(mass[0])
		f.advice = startAfterRestore
		x.add(f)
		return
	}
	f.summary = who + " " + what
	f.detail = fmt.Sprintf(" Within %s, that happened to %s.",
		textfmt.Duration(max(mass[0].Left.Sub(f.since), millis(1))), which)
	switch suffered := x.describeOthers(mass); {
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
		if domains.Has(serverstate.MemberDomain) && len(domains) == 1 {
			f.advice = checkMember
		} else if len(domains) > 0 {
			f.advice = checkShared
		}
	}
	x.add(f)
}

// timedOut reports whether a server's session expired recently.
func (x *evaluation) timedOut(d *hbasemodel.Leaver) bool {
	return x.recent(d.Left, x.t.Recent) && (d.Cause == hbasemodel.CauseExpired || d.Cause == hbasemodel.CauseShimDied)
}

// expiredTogether returns the largest group of servers whose sessions expired within one session timeout, for no known
// reason. Both lists have the latest first.
func (x *evaluation) expiredTogether(down []*hbasemodel.Leaver) (mass []*hbasemodel.Leaver) {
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

// describeOthers describes how the servers outside mass were affected. It returns "" if they were not.
func (x *evaluation) describeOthers(mass []*hbasemodel.Leaver) string {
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

// loopPattern defines a restart loop: a number of process lifetimes in a row, each shorter than limit.
type loopPattern struct {
	lives int
	limit time.Duration
	// failures means that only crashes and aborts count. An operator may restart a server at this pace.
	failures bool
}

var loopPatterns = []loopPattern{{3, 2 * time.Minute, false}, {5, 10 * time.Minute, true}}

// streak is the latest series of short-lived processes at one address.
type streak struct {
	first, last *hbasemodel.Leaver
	lives       int
	longest     time.Duration // of the latest lives that make a loop
	// complete means that the start of the series has been found.
	complete bool
}

// streaks returns the streaks by address.
func (x *evaluation) streaks(l loopPattern) map[string]*streak {
	all := map[string]*streak{}
	for _, d := range x.Snapshot.Departures.Rows { // the newest first
		if d.Server.Host == "" || !x.recent(d.Left, EventWindow) {
			continue
		}
		s, life := all[d.Server.Address()], d.Left.Sub(d.Since)
		if d.Role == hbasemodel.RoleMaster { // it may have waited as a backup
			life = max(life, d.Left.Sub(d.Server.StartTime()))
		}
		if s == nil {
			s = &streak{first: d, last: d}
			all[d.Server.Address()] = s
		} else if s.first.Server == d.Server { // one process can have several znodes
			continue
		}
		brief := life < l.limit && (!l.failures || d.Failed() && d.Cause != hbasemodel.CauseUnknown)
		if s.complete = s.complete || !brief || s.first.Since.Sub(d.Left) > x.t.Recent; s.complete {
			continue
		}
		if s.first, s.lives = d, s.lives+1; s.lives <= l.lives {
			s.longest = max(s.longest, life)
		}
	}
	return all
}

// continues reports whether another failure is to be expected. A loop is over when a process has clearly outlived the
// ones before it, or when nobody starts another.
func (x *evaluation) continues(s *streak) bool {
	name, proof := x.latestAt(s.last.Server), s.longest*3/2+15*time.Second
	if r := x.servers[name]; r != nil {
		return x.recent(r.Since, proof)
	}
	for _, m := range x.masters {
		if m.Server == name {
			return x.recent(m.Since, proof) && x.recent(s.last.Left, x.t.Recent+proof)
		}
	}
	return x.recent(s.last.Left, x.t.Recent)
}

func restartLoops(x *evaluation) {
	if !x.Snapshot.Cluster.HasHBase() {
		return
	}
	for _, l := range loopPatterns { // the first finding for an address counts
		for address, s := range x.streaks(l) {
			if s.lives < l.lives || !x.continues(s) {
				continue
			}
			f := finding{subject: address, aliases: []string{s.last.Name}, since: s.first.Left}
			f.summary = address + " restarts again and again"
			f.detail = fmt.Sprintf(" It has left %d times in a row, lately within %s of its start. The last time: %s.",
				s.lives, textfmt.Duration(s.longest), s.last.Explanation)
			if l.failures && !serverstate.Unplanned(s.last) {
				f.severity = Info
			} else if l.failures || s.last.Exit == hbasemodel.ExitStopped {
				f.severity = Warning
			}
			x.add(f)
		}
	}
}
