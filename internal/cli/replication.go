package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func showReplication(p *page, r *api.Replication) {
	p.heading("Peers")
	t := newTable("PEER", "STATE", "TO", "REPLICATES", "SERIAL", "BANDWIDTH", "SYNC", "HFILES", "PROBLEM")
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
		t.row(peer.ID, state, peer.ClusterKey, scope(peer), serial, bandwidth, sync, files, cell{problem, red})
	}
	p.rows(t, r.Peers.Keeping)
	p.line("")
	p.heading("Queues")
	showQueues(p, r.Queues.Rows, r.Queues.Keeping)
	if r.RegionSequences > 0 || r.HFileRefs > 0 {
		p.note("Positions of serial peers: %d; queued bulk-load files: %d.", r.RegionSequences, r.HFileRefs)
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

func showQueues(p *page, queues []*hbasemodel.Queue, k hbasemodel.Keeping) {
	t := newTable("QUEUE", "PEER", "OWNER", "STATUS", "WALS", "OLDEST", "SHIPPED", "CLAIMED BY", "PROBLEM")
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
			oldest = p.ago(q.WALs[0].Created)
			shipped = fmt.Sprintf("%s, %s", humanize.IBytes(uint64(q.WALs[0].Position)), p.ago(q.WALs[0].Origin.Mtime))
		}
		if q.Backlog != nil {
			shipped = cmp.Or(millis(q.Backlog.LagMs), "0 ms") + " behind"
		}
		t.row(q.Name, peer, q.Owner, up, q.Size(), oldest, shipped, q.ClaimedBy, problemCell(q.Origin))
	}
	p.rows(t, k)
}
