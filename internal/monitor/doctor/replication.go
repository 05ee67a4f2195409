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
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file has the rules about replication (P1 to P8), and estimates whether a queue is too long for another server to
// claim.

const keepPeer = " Keep the peer while the other cluster needs these edits: removing it drops them."

// replication returns the rules about peers and their queues (ZKReplicationQueueStorage).
func replication(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "P1", Name: "queue-unclaimed", Severity: Warning, For: t.Unclaimed, outage: cannotCause,
			When: fillIn("No region server has taken over the replication queues of a dead one for %v.",
				t.Unclaimed),
			Explanation: "The replication queues of a dead region server wait until another server claims them. " +
				"Until then, their edits are not shipped, and their WALs stay in HDFS.",
			Advice: "To see the queues, run `hquorum replication`. From HBase 2.5 on, the master assigns them: look " +
				"for ClaimReplicationQueuesProcedure in its log. Before that, a region server claims them when it " +
				"starts, so restart one.",
			check: &check{ifRunning: true, find: unclaimed},
		},
		{
			ID: "P2", Name: "queue-orphaned", Severity: Warning, For: t.Orphaned, outage: cannotCause,
			When: fillIn("A replication queue still exists %v after its peer was removed.",
				t.Orphaned),
			Explanation: "Queues belong to a peer that does not exist. Nothing ships or deletes them, and the WALs " +
				"that they list are never cleaned up, so HDFS fills up.",
			Advice: "To see them, run `hquorum replication --orphans`. Compare that with `list_peers` in `hbase " +
				"shell`, and find out whether the peer was removed on purpose: only these queues say which edits it " +
				"lacks. If it was, HBCK2's README describes the cleanup under \"replication\".",
			check: &check{find: orphans},
		},
		{
			ID: "P3", Name: "replication-stalled", Severity: Warning, outage: cannotCause,
			When: fillIn("A replication peer is more than 5 min behind, and is not catching up. If the lag is not "+
				"known, it is reported when nothing is being shipped from a WAL that was closed %v ago.",
				t.StalePosition),
			Explanation: "The other cluster lacks the latest edits, and the WALs that hold them pile up in HDFS.",
			Advice: "`hquorum replication` shows the queues. Look for ReplicationSource in the log of the region " +
				"server: is the other cluster up and reachable, and do the tables and their column families exist " +
				"there? If edits are shipped, but too slowly, check the peer's bandwidth limit." + keepPeer,
			check: &check{find: stalled},
		},
		{
			ID: "P4", Name: "queue-claimed-often", Severity: Info, outage: cannotCause,
			When: fillIn("A replication queue has been taken over from a dead region server more than %v times.",
				t.Claims),
			Explanation: "A queue has passed from one dead server to the next several times, and its name grows each " +
				"time. Servers die faster than they ship their edits.",
			Advice: "To find out why region servers die, run `hquorum rs --dead`. The queue itself is shipped like " +
				"any other.",
			check: &check{find: claimedOften},
		},
		{
			ID: "P5", Name: "queues-left-behind", Severity: Info, outage: cannotCause,
			When: "HBase 3 runs, and the quorum still has replication queues.",
			Explanation: "HBase 3 keeps replication queues in its table hbase:replication, and moves those that it " +
				"finds in ZooKeeper there. These were left behind, and nothing ships them.",
			Advice: "Check whether MigrateReplicationQueueFromZkToTableProcedure has finished: look in " +
				"`list_procedures` of `hbase shell`, and in the master's log. It waits until no region server of an " +
				"earlier version is left.",
			check: &check{find: leftBehind},
		},
		{
			ID: "P6", Name: "peers-need-quorum", Severity: Info, outage: cannotCause,
			When: "An HBase before version 3 has a replication peer.",
			Explanation: "Up to HBase 2.x, a region server with replication peers writes to the quorum how far it " +
				"has shipped, and aborts when that fails four times (ReplicationSourceManager). This is about 20 s " +
				"after the quorum has gone. Without peers, it waits for its session's timeout.",
			Advice: "Restart the quorum's servers one at a time. If there is only one, it has to be back within 15 " +
				"s. To outlast a minute, set zookeeper.recovery.retry to 5 in the region servers' hbase-site.xml. " +
				"The default is 3. hquorum cannot see that setting, so " +
				"add " + textfmt.SilenceOption("P6") + " afterwards.",
			check: &check{find: needQuorum},
		},
		{
			ID: "P7", Name: "queue-too-long-to-claim", Severity: Warning, outage: canCause,
			When: fillIn("A replication queue has more than %v of the WALs that another region server could take "+
				"over in one request. It is critical once the quorum would refuse that request.",
				t.ListingWarning),
			Explanation: "When a region server of HBase 1 or 2 stops, another one claims each of its queues with a " +
				"single request. If that is too long for the quorum, all region servers abort in turn. The doctor " +
				"assumes that HBase has the quorum's jute.maxbuffer.",
			Advice: "Do not stop the queue's server. Let the peer catch up (`enable_peer` in `hbase shell`). " +
				"Otherwise raise jute.maxbuffer to more than twice the claim's size, first in " +
				"the quorum (" + textfmt.ServeFlags("--jute-maxbuffer") + ") and then in " +
				"HBASE_OPTS (`-Djute.maxbuffer=16777216`). A ZooKeeper " +
				"does not report its setting, so there, add " + textfmt.SilenceOption("P7") + " afterwards." + keepPeer,
			check: &check{find: longQueues},
		},
		{
			ID: "P8", Name: "peer-disabled", Severity: Warning, outage: cannotCause,
			When: fillIn("A replication peer is disabled. That is a notice at first, and a warning after %v.",
				t.Disabled),
			Explanation: "Nothing is shipped to a disabled peer. The other cluster falls behind, and HBase keeps " +
				"all WALs for it in HDFS.",
			Advice: "Run `enable_peer` in `hbase shell`, and the peer catches up. If it must stay disabled, add " +
				textfmt.SilenceOption("P8") + ", and watch the free space in HDFS." + keepPeer,
			check: &check{find: disabledPeers},
		},
	}
}

// backlog sums up several queues.
type backlog struct {
	queues, wals int
	since        time.Time // as in finding
	znodes       []string
	claimedBy    string
}

// String returns a text such as "3 queues with 17 WALs".
func (b *backlog) String() string {
	return count(b.queues, "queue", "queues") + " with " + count(b.wals, "WAL", "WALs")
}

// addBacklogs groups the queues by the subject that pick returns, and adds a finding for each group.
func (x *evaluation) addBacklogs(
	pick func(*hbasemodel.Queue) (subject string, ok bool),
	message func(subject string, b *backlog) (summary, detail string),
) {
	all := map[string]*backlog{}
	for _, q := range x.Snapshot.Replication.Queues.Rows {
		subject, ok := pick(q)
		if !ok || !x.wants(subject, q.Owner) {
			continue
		}
		b := all[subject]
		if b == nil {
			b = &backlog{}
			all[subject] = b
		}
		b.queues++
		b.wals += q.Size()
		b.znodes = capPaths(append(b.znodes, q.Origin.Path))
		b.claimedBy = cmp.Or(q.ClaimedBy, b.claimedBy)
	}
	for _, subject := range slices.Sorted(maps.Keys(all)) {
		b := all[subject]
		f := finding{subject: subject, merged: true, znodes: b.znodes}
		f.summary, f.detail = message(subject, b)
		f.since = b.since
		x.add(f)
	}
}

// peerIf is the result of a pick by peer. It builds the subject only for a queue that is picked.
func peerIf(picked bool, q *hbasemodel.Queue) (subject string, ok bool) {
	if !picked {
		return "", false
	}
	return "peer " + q.Peer, true
}

func unclaimed(x *evaluation) {
	pick := func(q *hbasemodel.Queue) (string, bool) { return q.Owner, !q.OwnerLives && !x.version3() }
	x.addBacklogs(pick, func(owner string, b *backlog) (summary, detail string) {
		at := slices.IndexFunc(x.Snapshot.Departures.Rows, func(d *hbasemodel.Leaver) bool {
			return d.Name == owner && d.Role == hbasemodel.RoleRegionServer
		})
		if at >= 0 {
			b.since = x.Snapshot.Departures.Rows[at].Left
		}
		text := fmt.Sprintf("%s is down, and no server has claimed its %s", short(owner), b)
		if x.replaced([]string{owner}) {
			text = fmt.Sprintf("An earlier process at %s left %s, which no server has claimed", short(owner), b)
		}
		if b.claimedBy != "" {
			text += fmt.Sprintf("; %s holds the lock for claiming them", b.claimedBy)
		}
		return "Replication queues are unclaimed", " " + text + "."
	})
}

func orphans(x *evaluation) {
	if n := x.Snapshot.Cluster.Counts; n.PeersUnknown && n.Queues > 0 {
		x.skip("", "HBase may keep its peers in files, and no master has listed them")
	}
	pick := func(q *hbasemodel.Queue) (string, bool) { return peerIf(q.Orphan && !x.version3(), q) }
	x.addBacklogs(pick, func(peer string, b *backlog) (summary, detail string) {
		wait := "wait"
		if b.queues == 1 {
			wait = "waits"
		}
		return fmt.Sprintf("%s %s for %s, which does not exist", b, wait, peer), ""
	})
}

func stalled(x *evaluation) {
	peers, unmeasured := x.Snapshot.PeerStatuses(x.Now), map[string]bool{}
	for i, p := range peers {
		peer := x.Snapshot.Replication.Peers.Rows[i]
		switch {
		case p.Disabled():
		case p.Stalled:
			x.add(x.behind(peer, p))
		case p.LagMs == nil:
			unmeasured[p.ID] = peer.StateOrigin == nil || !x.recent(peer.StateOrigin.Mtime, x.t.StalePosition)
		}
	}
	if len(unmeasured) > 0 && !x.lacks(probes, "the lag") {
		x.markLacking(serverReports, x.probes.CurrentReports(x.Now) == nil && x.hbaseRuns())
	}
	still := func(q *hbasemodel.Queue) (string, bool) {
		return peerIf(q.Closed > 0 && q.OwnerLives && unmeasured[q.Peer] && x.isStalled(q), q)
	}
	x.addBacklogs(still, func(peer string, b *backlog) (summary, detail string) {
		return "Nothing is being shipped to " + peer,
			fmt.Sprintf(" That affects %s, the oldest closed over %s ago.", b, textfmt.Duration(x.t.StalePosition))
	})
}

// behind returns the finding for a peer that is not catching up.
func (x *evaluation) behind(peer *hbasemodel.Peer, p hbasemodel.PeerStatus) finding {
	f := finding{
		subject: "peer " + p.ID, aliases: []string{p.ID, p.Server}, znodes: []string{peer.Origin.Path},
		summary: fmt.Sprintf("Peer %s is %s behind", p.ID, ongoing(millis(*p.LagMs))),
	}
	sink, down := x.DownSinks[p.ID]
	if down {
		f.znodes = append(f.znodes, sink.Parent)
	}
	if sink.Here {
		f.detail = " Its cluster " + sink.Parent + " is down."
		f.advice = "Bring that cluster back, and the peer catches up by itself. `hquorum status --cluster " +
			textfmt.ShellQuote(sink.Parent) + "` says what is wrong there." + keepPeer
		if sink.Reported {
			f.causeCluster = sink.Parent
		}
		return f
	}
	f.detail = " It is not catching up. The queue at " + short(p.Server) + " is furthest behind."
	if down {
		f.detail += " The peer may be this quorum's cluster " + sink.Parent + ", which is down."
	}
	return f
}

// isStalled reports whether a queue has a WAL that was closed long ago, and from which nothing is being shipped. An
// open WAL proves nothing, because it may have no new edits. With MultiWAL, each group has an open one.
func (x *evaluation) isStalled(q *hbasemodel.Queue) bool {
	old := func(t time.Time) bool { return !x.recent(t, x.t.StalePosition) }
	claimed := len(q.RecoveredFrom) > 0 // then all its WALs are closed, and their znodes date from the claim
	if !claimed && !old(q.WaitingSince) {
		return false
	}
	groups := map[string][]hbasemodel.WAL{}
	for _, w := range q.WALs {
		name, _ := znodes.ParseWAL(w.Name) // names that do not parse share a group
		groups[name.Group] = append(groups[name.Group], w)
	}
	for _, wals := range groups {
		first := wals[0].Origin
		rolled := len(wals) > 1 && old(wals[1].Origin.Ctime) || len(wals) == 1 && q.Unlisted > 0
		if (claimed || rolled) && old(first.Mtime) {
			return true
		}
		// A claim does not make a backlog younger, but the new owner needs some time to begin.
		if claimed && first.Version == 0 && !x.recent(first.Ctime, x.t.Unclaimed) &&
			len(wals) > 1 && old(cmp.Or(wals[1].Created, x.Now)) {
			return true
		}
	}
	return false
}

// unclaimedIsBehind reports whether the queue that is furthest behind is one that no server has claimed.
func unclaimedIsBehind(x *evaluation, cause, effect Anomaly) bool {
	return slices.ContainsFunc(x.Snapshot.PeerStatuses(x.Now), func(p hbasemodel.PeerStatus) bool {
		return effect.Subject == "peer "+p.ID && hasSubject(cause, p.Server)
	})
}

func disabledPeers(x *evaluation) {
	for i, p := range x.Snapshot.PeerStatuses(x.Now) {
		if !p.Disabled() {
			continue
		}
		state := x.Snapshot.Replication.Peers.Rows[i].StateOrigin
		f := finding{
			subject: "peer " + p.ID, aliases: []string{p.ID}, summary: "Peer " + p.ID + " is disabled",
			since: state.Mtime, severity: Info, znodes: []string{state.Path},
		}
		lasted := x.Now.Sub(state.Mtime)
		if state.Mtime.IsZero() { // the peers are kept in files
			lasted = millis(*cmp.Or(p.LagMs, new(int64)))
		}
		if lasted >= x.t.Disabled {
			f.severity, f.summary = Warning, "Peer "+p.ID+" has been disabled for "+ongoing(lasted)
		}
		if p.WALs != nil && *p.WALs > 0 {
			f.detail = " " + count(*p.WALs, "WAL waits", "WALs wait") + " for it."
		}
		x.add(f)
	}
}

func claimedOften(x *evaluation) {
	for _, q := range x.Snapshot.Replication.Queues.Rows {
		if n := len(q.RecoveredFrom); n > x.t.Claims {
			x.add(finding{
				subject: q.Origin.Path, since: q.Origin.Ctime, znodes: []string{q.Origin.Path},
				summary: fmt.Sprintf("A queue of peer %s has passed through %s, and now belongs to %s",
					q.Peer, count(n, "server", "servers"), q.Owner),
			})
		}
	}
}

// version3 reports whether the region servers run HBase 3, which ships nothing from queues in ZooKeeper.
func (x *evaluation) version3() bool {
	return x.Snapshot.Cluster.Flavour == hbasemodel.Flavour3 && !x.Snapshot.Cluster.FlavourGuessed
}

func leftBehind(x *evaluation) {
	subject := x.path("replication/rs")
	all := func(q *hbasemodel.Queue) (string, bool) { return subject, x.version3() && q.Backlog == nil }
	x.addBacklogs(all, func(path string, b *backlog) (summary, detail string) {
		return fmt.Sprintf("HBase 3 runs, and %s still holds %s", path, b), ""
	})
}

func needQuorum(x *evaluation) {
	peers := x.Snapshot.Replication.Peers.Rows
	if len(peers) == 0 || x.version3() {
		return
	}
	f := finding{subject: x.path("replication/peers"), znodes: []string{x.path("replication/peers")}}
	f.summary = fmt.Sprintf("With %s, the region servers tolerate 20 s without the quorum",
		count(len(peers), "replication peer", "replication peers"))
	x.add(f)
}

// A server claims a dead server's queue with one multi, which creates and deletes a znode for each WAL
// (ZKReplicationQueueStorage.claimQueue). These are the bytes that a WAL takes there besides its paths.
const claimRequestOverhead, claimReplyOverhead = 65, 22

// claim is the multi that would take over a queue. Its sizes are in bytes for each WAL.
type claim struct {
	queue          *hbasemodel.Queue
	request, reply int64
}

// claimOf assumes that the new owner's name is as long as the old one's.
func claimOf(q *hbasemodel.Queue) claim {
	wal := len(q.Owner) + len("2C2C.1700000000000") // the owner with escaped commas, and a time
	if len(q.WALs) > 0 {
		wal = len(q.WALs[0].Name)
	}
	from := int64(len(q.Origin.Path) + len("/") + wal)
	to := from + int64(len("-")+len(q.Owner))
	return claim{q, claimRequestOverhead + from + to, claimReplyOverhead + to}
}

func (c claim) wals() int64  { return int64(c.queue.Size()) }
func (c claim) bytes() int64 { return c.wals() * c.request }

// maxMulti returns the size of the largest claim that the quorum accepts. A quorum that does not report its limit is
// assumed to have its defaults.
func (x *evaluation) maxMulti() int64 {
	if x.About.Kind == "hquorum" && x.About.MaxBuffer == 0 {
		return max(x.maxBuffer(), 4<<20)
	}
	return max(x.maxBuffer(), int64(x.About.MaxMulti))
}

// longQueues checks the largest claim for each peer.
func longQueues(x *evaluation) {
	largest := map[string]claim{}
	for _, q := range x.Snapshot.Replication.Queues.Rows {
		peer, c := "peer "+q.Peer, claimOf(q)
		known, found := largest[peer]
		if q.Backlog == nil && !x.version3() && x.wants(peer, q.Owner) && (!found || c.bytes() > known.bytes()) {
			largest[peer] = c
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(largest)) {
		c := largest[peer]
		accepted, readable := x.maxMulti()/c.request, x.maxBuffer()/c.reply
		if float64(c.wals()) <= x.t.ListingWarning*float64(min(accepted, readable)) {
			continue
		}
		f := finding{subject: peer, merged: true, znodes: []string{c.queue.Origin.Path}}
		f.summary = fmt.Sprintf("A queue of %s at %s has %d WALs, and another server can claim about %d",
			peer, short(c.queue.Owner), c.wals(), min(accepted, readable))
		if readable < accepted {
			f.detail = " Beyond that, the reply exceeds that server's own jute.maxbuffer, and it ships nothing from " +
				"the queue."
		}
		f.detail += fmt.Sprintf(" Beyond %d, the quorum refuses the claim, which now takes %s, and each server that "+
			"tries it aborts.", accepted, humanize.IBytes(uint64(c.bytes())))
		if c.wals() > accepted {
			f.severity = Critical
		}
		x.add(f)
	}
}
