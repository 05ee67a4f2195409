package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// rejectionAge is for how long a refused request is reported, unless its sender is still down.
const rejectionAge = 10 * time.Minute

// refusedRequests names the latest refused request of HBase's servers for each reason.
func refusedRequests(x *examination) {
	latest, senders := map[string]hbasemodel.Rejection{}, map[string][]string{}
	for _, r := range x.Traffic.Rejections {
		fatal := slices.ContainsFunc(x.down, func(l *hbasemodel.Leaver) bool { return leftAfter(l, r) })
		if !fatal && !x.recent(r.Last, rejectionAge) {
			continue
		}
		name := x.sender(r.Session)
		if name == "" || !x.wants(name) {
			continue
		}
		reason := cmp.Or(r.Cause, r.Why)
		senders[reason] = append(senders[reason], short(name))
		if r.Last.After(latest[reason].Last) {
			latest[reason] = r
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(latest)) {
		all := slices.Compact(slices.Sorted(slices.Values(senders[reason])))
		who := all[0]
		if len(all) > 1 {
			who += " and of " + count(len(all)-1, "other server", "other servers")
		}
		x.add(finding{
			subject: reason, merged: true, extent: len(all),
			summary: fmt.Sprintf("hquorum refused a request of %s: %s", who, latest[reason].Why),
			detail:  " To allow it, " + latest[reason].Remedy + ".",
		})
	}
}

// leftAfter reports whether a server left soon after one of its requests was refused.
func leftAfter(l *hbasemodel.Leaver, r hbasemodel.Rejection) bool {
	return l.Session == r.Session && l.Left.Sub(r.Last) < rejectionAge
}

// refusalsExplainExits reports whether servers are down after refusals, and no other has aborted. The server whose work
// they took over may have crashed.
func refusalsExplainExits(x *examination, _, _ Anomaly) bool {
	refused := func(l *hbasemodel.Leaver) bool {
		return slices.ContainsFunc(x.Traffic.Rejections, func(r hbasemodel.Rejection) bool { return leftAfter(l, r) })
	}
	other := func(l *hbasemodel.Leaver) bool { return l.Exit == hbasemodel.ExitAborted && !refused(l) }
	return x.Traffic != nil && slices.ContainsFunc(x.down, refused) && !slices.ContainsFunc(x.down, other)
}

// sender returns the name of this cluster's server that has or had a session, or "".
func (x *examination) sender(id hbasemodel.SessionID) string {
	if s := x.sessions[id]; s != nil && s.Cluster == x.parent && len(s.Servers) > 0 {
		return s.Servers[0]
	}
	for _, l := range x.Snapshot.Departures.Rows {
		if l.Session == id {
			return l.Name
		}
	}
	return ""
}
