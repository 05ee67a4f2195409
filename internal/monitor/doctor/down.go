package doctor

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// wantedDown returns the failed region servers for this run of a rule, the latest first.
func (x *examination) wantedDown() []*hbasemodel.Leaver {
	return slices.DeleteFunc(slices.Clone(x.down), func(l *hbasemodel.Leaver) bool {
		return !x.wants(l.Name, hostOf(l.Address))
	})
}

// serversDown reports all failed region servers as one finding. An abort has a reason, so the first one leads.
func serversDown(x *examination) {
	down := x.wantedDown()
	if len(down) == 0 {
		return
	}
	slices.Reverse(down)
	aborted := func(l *hbasemodel.Leaver) bool { return l.Exit == hbasemodel.ExitAborted }
	lead := down[max(slices.IndexFunc(down, aborted), 0)]
	f := finding{subject: x.path("rs"), merged: true, since: down[0].Left, extent: len(down)}
	var names []string
	alike, fate := true, serverstate.Fate(lead)
	for _, l := range down {
		names, alike = append(names, short(l.Name)), alike && serverstate.Fate(l) == fate
	}
	who := "Region server " + names[0]
	if len(down) > 1 {
		who, f.detail = textfmt.Number(len(down))+" region servers", " They are "+some(names)+"."
	}
	if len(x.servers) == 0 && x.Snapshot.Cluster.Up {
		f.severity = Critical
		if len(down) > 1 {
			who = "All " + who
		}
	}
	f.summary = who + " " + departureVerb(lead)
	if !alike {
		f.summary = who + " are down; " + short(lead.Name) + " " + departureVerb(lead)
	}
	if alike && serverstate.Restored(lead) {
		f.advice = startAfterRestore
	}
	if lead.AbortReason != "" {
		f.summary += ": " + lead.AbortReason
		f.advice = "Fix the cause first: search the log of " + short(lead.Name) + " for \"ABORTING\". Then start " +
			"the servers that are down."
	}
	x.add(f)
}

// lastMaster reports a master that is down while no backup is left.
func lastMaster(x *examination) {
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
	f.summary = "No backup master is left: " + short(l.Name) + " " + departureVerb(l)
	if !l.Failed() {
		f.severity = Info
	}
	x.add(f)
}

// earliestDeath returns from when on a server may have been dead. Its session can outlive it by minutes.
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

// wayOut completes the advice for a cluster without any server, if the quorum has other clusters.
func (x *examination) wayOut() string {
	if len(x.masters)+len(x.servers) > 0 || len(x.Parents) < 2 {
		return ""
	}
	return " If you have given this cluster up, name only the others in " +
		textfmt.FlagOrField("hquorum's --znode-parent", "lookout.Options.Parents") + "."
}
