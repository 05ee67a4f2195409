package doctor

import (
	"cmp"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/english"
	"github.com/hquorum/hquorum/internal/hbase/condition"
)

// wantedDown returns the failed region servers for this run of a rule, the latest first.
func (x *examination) wantedDown() []*hbasemodel.Leaver {
	return slices.DeleteFunc(slices.Clone(x.down), func(l *hbasemodel.Leaver) bool { return !x.wants(l.Name) })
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
	alike, fate := true, condition.Fate(lead)
	for _, l := range down {
		names, alike = append(names, short(l.Name)), alike && condition.Fate(l) == fate
	}
	who := "Region server " + names[0]
	if len(down) > 1 {
		who, f.detail = english.Number(len(down))+" region servers", " They are "+some(names)+"."
	}
	if len(x.servers) == 0 && x.Snapshot.Cluster.Up {
		f.severity = Critical
		if len(down) > 1 {
			who = "All " + who
		}
	}
	f.summary = who + " " + departureVerb(lead.Departure)
	if !alike {
		f.summary = who + " are down; " + short(lead.Name) + " " + departureVerb(lead.Departure)
	}
	if lead.AbortReason != "" {
		f.summary += ": " + lead.AbortReason
		f.advice = "Fix the cause first: search the log of " + short(lead.Name) + " for \"ABORTING\". Then start " +
			"the servers that are down."
	}
	x.add(f)
}

func clusterDeleted(x *examination) {
	c := x.Snapshot.Cluster
	if !c.Deleted() {
		return
	}
	f := x.deletion(x.parent)
	if !c.Unplanned {
		f.severity, f.detail = Info, " HBase had been shut down before."
	}
	x.add(f)
}

func shutDown(x *examination) {
	c := x.Snapshot.Cluster
	switch {
	case c.Up, !c.HasHBase(), c.ClientCopy:
	case c.Unplanned:
		f := x.deletion(x.path("running"))
		f.severity, f.detail = Warning, " That makes all region servers stop."
		x.add(f)
	case c.Ended != nil:
		x.add(finding{subject: x.path("running"), since: c.Ended.Time, summary: "HBase was shut down"})
	case len(x.masters) == 0: // otherwise it may be starting
		x.add(finding{subject: x.path("running"), summary: "HBase was shut down"})
	}
}

// deletion says when, and by whom, the znode was deleted whose loss has ended the cluster.
func (x *examination) deletion(path string) finding {
	e, when := x.Snapshot.Cluster.Ended, "At "
	if e.Late {
		when = "Before "
	}
	summary := when + stamp(e.Time) + ", " + path + " was " + cmp.Or(e.Note, "deleted")
	return finding{subject: path, since: e.Time, summary: summary}
}
