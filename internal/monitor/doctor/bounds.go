package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file has the rules about the quorum's limits, and the requests that hquorum has refused because of them (B1 to
// B4).

// bounds returns the rules about sizes and counts that approach one of ZooKeeper's limits.
func bounds(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "B1", Name: "long-listing", Severity: Warning, outage: canCause,
			When: fillIn("The names of a znode's children take more than %v of jute.maxbuffer. Above %v, this is "+
				"critical.", t.ListingWarning, t.ListingCritical),
			Explanation: "The names of a znode's children come in one reply, which must not be longer than " +
				"jute.maxbuffer: 1 MiB in a client by default. If it is longer, the client drops the connection, " +
				"tries again, and fails again. HMasters have failed to start because of a long list of regions in " +
				"transition.",
			Advice: "Raise jute.maxbuffer in the quorum and in every client: `-Djute.maxbuffer=4194304` in " +
				"HBASE_OPTS. A ZooKeeper does not report its setting, so there, add " + textfmt.SilenceOption("B1") +
				". Then find out why " +
				"the znodes pile up. Do not delete replication queues or WAL tasks by hand: that can lose edits.",
			check: &check{find: longListings},
		},
		{
			ID: "B2", Name: "large-znode", Severity: Warning, outage: cannotCause,
			When: fillIn("A znode holds more than %v KiB, or the paths of a session's ephemeral znodes take more "+
				"than %v of jute.maxbuffer.", t.ZnodeBytes>>10, t.EphemeralsShare),
			Explanation: "A quorum holds all its data in memory and sends each change to every server. Clients " +
				"cannot read or write data that is larger than jute.maxbuffer. The end of a session with very many " +
				"ephemeral znodes is a single transaction, too.",
			Advice: "To see the data, run `hquorum znode PATH`. HBase's own znodes stay below 100 KiB, except for " +
				"access rights and groups of very many tables or servers. Larger ones usually come from a program " +
				"that uses the quorum to store data. Move that data elsewhere, or silence this check for the znode: " +
				textfmt.FlagOrField("", "add ") + textfmt.SilenceOption("B2=PATH") + ".",
			check: &check{find: largeZnodes},
		},
		{
			ID: "B3", Name: "many-watches-or-connections", Severity: Info, outage: cannotCause,
			When: fillIn("A session has more than %v watches, or the quorum more than %v. Or one host uses more "+
				"than %v of maxClientCnxns, or opens more than %v sessions a minute. This is a warning when "+
				"a host has reached maxClientCnxns.",
				t.SessionWatches, t.Watches, t.ConnectionShare, t.Openings),
			Explanation: "Watches cost the quorum memory, and all watches of a znode fire at once. Up to HBase 2.4, " +
				"every region server watches every other. The quorum refuses more than maxClientCnxns connections " +
				"from one host, and this may hit a region server. A client that opens a session for each request " +
				"keeps the quorum busy with sessions.",
			Advice: "To see which clients these are, run `hquorum sessions` and `hquorum watches`. Let programs " +
				"share one connection and close it. If many processes run on one host, raise maxClientCnxns " +
				"(`hquorum serve --max-client-cnxns`).",
			check: &check{find: manyWatches},
		},
		{
			ID: "B4", Name: "request-refused", Severity: Warning, outage: canCause,
			When: fillIn("A limit or a setting of hquorum has refused a request of a master or region server "+
				"within %v, or just before a server left that is still down.", rejectionAge),
			Explanation: "HBase retries a refused request a few times at most, and then its server usually aborts. " +
				"The next server that takes over the work sends the same request.",
			Advice: "Change the setting that the message names, and restart hquorum's members one at a time. Then " +
				"start the servers of HBase that have aborted.",
			check: &check{needs: traffic, find: refusedRequests},
		},
	}
}

func longListings(x *evaluation) {
	limit := x.maxBuffer()
	for _, l := range x.Snapshot.Sizes.Listings {
		share := float64(l.Bytes) / float64(limit)
		if share <= x.t.ListingWarning {
			continue
		}
		f := finding{subject: l.Path, znodes: []string{l.Path}}
		if share > x.t.ListingCritical {
			f.severity = Critical
		}
		f.summary = fmt.Sprintf("Listing the %d children of %s takes %s, %.0f %% of jute.maxbuffer",
			l.Children, l.Path, humanize.IBytes(uint64(l.Bytes)), 100*share)
		x.add(f)
	}
}

func largeZnodes(x *evaluation) {
	for _, z := range x.Snapshot.Sizes.Largest {
		if z.Bytes > x.t.ZnodeBytes {
			x.add(finding{
				subject: z.Path, znodes: []string{z.Path},
				summary: fmt.Sprintf("%s holds %s", z.Path, humanize.IBytes(uint64(z.Bytes))),
			})
		}
	}
	if x.lacks(sessions, "the ephemeral znodes of each session") {
		return
	}
	for _, s := range x.Sessions {
		size := int64(0)
		for _, path := range s.Ephemerals {
			size += int64(len(path)) + 4
		}
		if share := float64(size) / float64(x.maxBuffer()); share > x.t.EphemeralsShare {
			x.add(finding{
				subject: "session " + s.ID.String(), znodes: capPaths(s.Ephemerals),
				summary: fmt.Sprintf("The paths of the %d ephemeral znodes of session %s take %s, %.0f %% of "+
					"jute.maxbuffer, in the transaction that ends it",
					len(s.Ephemerals), s.ID, humanize.IBytes(uint64(size)), 100*share),
			})
		}
	}
}

func manyWatches(x *evaluation) {
	if !x.lacks(watches, "watches") {
		for _, s := range x.Watches.BySession {
			if s.Count > x.t.SessionWatches {
				x.add(finding{
					subject: "session " + s.Session.String(),
					summary: fmt.Sprintf("Session %s%s has %d watches", s.Session, x.client(s.Session), s.Count),
				})
			}
		}
		if x.Watches.Total > x.t.Watches {
			x.add(finding{subject: "watches", summary: fmt.Sprintf("The quorum has %d watches", x.Watches.Total)})
		}
	}
	manyConnections(x)
	if x.lacks(traffic, "new sessions") {
		return
	}
	for _, o := range x.Traffic.Openings {
		if o.Count > x.t.Openings {
			x.add(finding{
				subject: "openings from " + o.Address,
				summary: fmt.Sprintf("%s opened %d sessions within a minute", o.Address, o.Count),
			})
		}
	}
}

// client describes a session's role and address, or returns "" if the address is not known.
func (x *evaluation) client(id hbasemodel.SessionID) string {
	if s := x.sessions[id]; s != nil && s.Address != "" {
		return fmt.Sprintf(" (%s from %s)", cmp.Or(s.Role, hbasemodel.RoleClient), s.Address)
	}
	return ""
}

// manyConnections compares each host's connections to each server of the quorum with maxClientCnxns.
func manyConnections(x *evaluation) {
	if x.lacks(sessions, "connections") {
		return
	}
	if x.About.MaxClientCnxns <= 0 {
		return // no limit, as far as is known
	}
	type place struct{ id, server, host string }
	used := map[place]int{}
	for _, s := range x.Sessions {
		if s.Connected && s.Address != "" {
			used[place{s.Shim, s.Keeper(), hostOf(s.Address)}]++
		}
	}
	for p, n := range used {
		if float64(n) > x.t.ConnectionShare*float64(x.About.MaxClientCnxns) {
			at := ""
			if p.server != "" {
				at = " to " + p.server
			}
			f := finding{subject: "connections from " + p.host + at}
			f.summary = fmt.Sprintf("%s has %d connections%s; maxClientCnxns allows %d",
				p.host, n, at, x.About.MaxClientCnxns)
			if n >= x.About.MaxClientCnxns {
				f.severity, f.detail = Warning, " Further clients on that host are refused."
			}
			x.add(f)
		}
	}
}

// rejectionAge is for how long a refused request is reported, unless its sender is still down.
const rejectionAge = 10 * time.Minute

// refusedRequests names the latest refused request of HBase's servers for each reason.
func refusedRequests(x *evaluation) {
	latest, senders := map[string]hbasemodel.Rejection{}, map[string][]string{}
	for _, r := range x.Traffic.Rejections {
		fatal := slices.ContainsFunc(x.down, func(l *hbasemodel.Leaver) bool { return leftAfter(l, r) })
		if !fatal && !x.recent(r.Last, rejectionAge) {
			continue
		}
		name := x.serverOf(r.Session)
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
			subject: reason, merged: true, affected: len(all),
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
func refusalsExplainExits(x *evaluation, _, _ Anomaly) bool {
	refused := func(l *hbasemodel.Leaver) bool {
		return slices.ContainsFunc(x.Traffic.Rejections, func(r hbasemodel.Rejection) bool { return leftAfter(l, r) })
	}
	other := func(l *hbasemodel.Leaver) bool { return l.Exit == hbasemodel.ExitAborted && !refused(l) }
	return x.Traffic != nil && slices.ContainsFunc(x.down, refused) && !slices.ContainsFunc(x.down, other)
}

// serverOf returns the name of this cluster's server that has or had a session, or "".
func (x *evaluation) serverOf(id hbasemodel.SessionID) string {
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
