package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/report"
)

// This file prints the replication peers with their lag, and their queues.

func showReplication(p *page, r *api.Replication) []section {
	t := newTable("PEER", "STATE", "BEHIND", "WAITING WALS", "TO", "REPLICATES", "SERIAL", "BANDWIDTH", "SYNC",
		"HFILES", "PROBLEM").withMinor("SERIAL", "BANDWIDTH", "REPLICATES", "HFILES", "TO")
	statuses := map[string]hbasemodel.PeerStatus{}
	for _, s := range r.PeerStatus {
		statuses[s.ID] = s
	}
	for _, peer := range r.Peers.Rows {
		state := cell{text: peer.State.String()}
		if peer.State != payload.PeerEnabled {
			state.hue = amber
		}
		problem := peer.Origin.Problem
		switch {
		case peer.StateOrigin == nil:
			state = cell{"no state", red}
		case peer.StateOrigin.Problem != "":
			state, problem = cell{"unreadable", red}, peer.StateOrigin.Problem
		}
		serial, bandwidth, sync, files := "", "", "", ""
		if peer.Serial {
			serial = "serial"
		}
		if peer.Bandwidth > 0 {
			bandwidth = humanize.IBytes(uint64(peer.Bandwidth)) + "/s"
		}
		if peer.SyncState != nil {
			sync = peer.SyncState.String()
		}
		if peer.HFileRefs > 0 {
			files = fmt.Sprint(peer.HFileRefs)
		}
		status, behind, waiting := statuses[peer.ID], cell{text: "unknown"}, "unknown"
		if status.LagMs != nil {
			behind = cell{cmp.Or(millis(*status.LagMs), "0 s"), lagHue(status)}
		}
		if status.WALs != nil {
			waiting = textfmt.Number(*status.WALs)
		}
		t.row(peer.ID, state, behind, waiting, peer.ClusterKey, scope(peer), serial, bandwidth, sync, files,
			cell{problem, red})
	}
	queues := queuesSection(p, "Queues", r.Queues.Rows, r.Queues.Keeping)
	if r.RegionSequences > 0 || r.HFileRefs > 0 {
		queues.notes = append(queues.notes,
			fmt.Sprintf("Positions of serial peers: %d; queued bulk-load files: %d.", r.RegionSequences, r.HFileRefs))
	}
	return []section{listSection("Peers", t, r.Peers.Keeping), queues}
}

func showOrphans(p *page, l *api.List[hbasemodel.Queue]) []section {
	return []section{queuesSection(p, "", l.Rows, l.Keeping)}
}

func lagHue(s hbasemodel.PeerStatus) hue {
	if s.Stalled || s.Disabled() {
		return amber
	}
	return plain
}

// showPeerLines prints a line of status for each peer.
func showPeerLines(p *page, peers []hbasemodel.PeerStatus) {
	label := "peers"
	for _, s := range peers {
		p.labelled(label, cell{s.ID + ": " + report.Replication(s), lagHue(s)})
		label = ""
	}
}

// scope says what of the tables a peer replicates.
func scope(peer *hbasemodel.Peer) string {
	var of []string
	for _, part := range []struct {
		prefix string
		names  []string
	}{{"", peer.Tables}, {"ns ", peer.Namespaces}, {"not ", peer.ExcludeTables}, {"not ns ", peer.ExcludeNamespaces}} {
		for _, name := range part.names {
			of = append(of, part.prefix+name)
		}
	}
	if len(of) == 0 {
		return "all"
	}
	return strings.Join(of, "; ")
}

func queuesSection(p *page, heading string, queues []*hbasemodel.Queue, k hbasemodel.Keeping) section {
	t := newTable("QUEUE", "PEER", "OWNER", "STATUS", "WALS", "OLDEST WAL", "SHIPPED", "CLAIMED BY", "PROBLEM").
		withMinor("OLDEST WAL", "QUEUE")
	for _, q := range queues {
		up := cell{"up", green}
		if !q.OwnerLives {
			up = cell{"down", red}
		}
		peer := cell{text: q.Peer}
		if q.Orphan {
			peer = cell{q.Peer + " (does not exist)", red}
		}
		oldest, shipped := "", ""
		if len(q.WALs) > 0 {
			first := q.WALs[0]
			oldest = p.ago(first.Created)
			shipped = strings.TrimSuffix(humanize.IBytes(uint64(first.Position))+", "+p.ago(first.Shipped), ", ")
		}
		if q.Backlog != nil {
			shipped = cmp.Or(millis(q.Backlog.LagMs), "0 ms") + " behind"
		}
		t.row(q.Name, peer, q.Owner, up, q.Size(), oldest, shipped, q.ClaimedBy, problemCell(q.Origin))
	}
	return listSection(heading, t, k)
}
