package dashboard

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/report"
)

// This file supplies the replication peers with their lag, and their queues.

// maxGoodLag is the largest lag with which a peer looks well.
const maxGoodLag = time.Minute

// peerRow is a peer with its status. Peer is nil if the reader may not see it.
type peerRow struct {
	hbasemodel.PeerStatus
	Peer *hbasemodel.Peer
}

// Status says whether the peer keeps up. It is good only with evidence of that.
func (p peerRow) Status() cause {
	status := p.PeerStatus
	status.WALs = nil // they have their own column
	c := cause{report.Replication(status), "unknown"}
	switch {
	case p.Stalled || p.Disabled() || p.State == nil:
		c.Class = "warning"
	case p.LagMs == nil:
	case *p.LagMs <= maxGoodLag.Milliseconds():
		c.Class = "good"
	default:
		c.Class = "info"
	}
	return c
}

// AllPeers returns the peers, the worst first.
func (v *pageView) AllPeers() (all []peerRow) {
	statuses, _ := v.board.l.Peers(v.Cluster) // none if the cluster has just been removed
	peers := v.Snapshot.Replication.Peers.Rows
	for _, status := range statuses {
		row := peerRow{PeerStatus: status}
		if i := slices.IndexFunc(peers, func(p *hbasemodel.Peer) bool { return p.ID == status.ID }); i >= 0 {
			row.Peer = peers[i]
		}
		all = append(all, row)
	}
	rank := func(p peerRow) int {
		return slices.Index([]string{"warning", "info", "unknown", "good"}, p.Status().Class)
	}
	slices.SortStableFunc(all, func(a, b peerRow) int { return rank(a) - rank(b) })
	return all
}

// Peers returns a page of AllPeers.
func (v *pageView) Peers() part[peerRow] {
	rows, p := paged(v, "peers", v.AllPeers(), nil)
	return part[peerRow]{v.Snapshot.Replication.Peers.Keeping, rows, p}
}

// Unclaimed counts the replication queues of dead servers.
func (v *pageView) Unclaimed() (n int) {
	for _, q := range v.Snapshot.Replication.Queues.Rows {
		if !q.OwnerLives {
			n++
		}
	}
	return n
}

// Queues returns a page of the replication queues that match the filters.
func (v *pageView) Queues() part[*hbasemodel.Queue] {
	sought, only := v.sought(), v.Ask("only")
	return partOf(v, "part", &v.Snapshot.Replication.Queues, func(q *hbasemodel.Queue) bool {
		switch {
		case only == "orphans" && !q.Orphan, only == "unclaimed" && q.OwnerLives:
			return false
		}
		return contains(q.Owner+"/"+q.Name, sought)
	})
}

// latest returns the WAL from which entries were shipped most recently. wals must not be empty.
func latest(wals []hbasemodel.WAL) hbasemodel.WAL {
	return slices.MaxFunc(wals, func(a, b hbasemodel.WAL) int { return a.Origin.Mtime.Compare(b.Origin.Mtime) })
}
