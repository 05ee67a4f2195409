package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// This file has what the region servers report to their master: their load, and how far replication is behind.

// Reports is a digest of the region servers' latest reports to the active master.
type Reports struct {
	// At is when the master was asked. After Expires, the next reading is overdue.
	At      time.Time `json:"at"`
	Expires time.Time `json:"expires"`
	// Servers is keyed by a server's full name, Tables by a table's name, and Peers by a peer's ID.
	Servers map[string]Load    `json:"servers,omitempty"`
	Tables  map[string]Load    `json:"tables,omitempty"`
	Peers   map[string]PeerLag `json:"peers,omitempty"`
	// Busiest is the region with the most requests per second. It is nil if no region is known to get any.
	Busiest *RegionLoad `json:"busiest,omitempty"`
	// Regions has the regions of each server, the busiest first. Only the process that has asked the master has them.
	Regions map[string][]*RegionLoad `json:"-"`
	// Unconfirmed says why a single reading cannot tell whether replication keeps up. It is empty if it can.
	Unconfirmed string `json:"unconfirmed,omitempty"`
}

// CurrentReports returns the reports if they have not expired, and otherwise nil. p may be nil.
func (p *Probes) CurrentReports(now time.Time) *Reports {
	if p == nil || p.Reports == nil || now.After(p.Reports.Expires) {
		return nil
	}
	return p.Reports
}

// Load sums up the regions of a server or of a table.
type Load struct {
	Regions int   `json:"regions" doc:"open regions"`
	Bytes   int64 `json:"bytes" doc:"of store files and memstores; HBase reports whole MiB for each region"`
	// Requests is nil if it is not known.
	Requests *float64 `json:"requestsPerSecond,omitempty" doc:"rows read and written; missing if that is not known"`
}

// RegionLoad is the load of one region.
type RegionLoad struct {
	Table   string `json:"table"`
	Encoded string `json:"encoded" doc:"the region's encoded name"`
	Server  string `json:"server" doc:"the full name of its server"`
	Bytes   int64  `json:"bytes" doc:"of store files and memstores; HBase reports whole MiB"`
	// Rates is nil until the region has been in two reports of its server.
	Rates *Rates `json:"perSecond,omitempty" doc:"missing until the region has been in two reports of its server"`
}

// Rates are the rows that a region reads and writes per second.
type Rates struct {
	Reads  float64 `json:"reads"`
	Writes float64 `json:"writes"`
}

// Total returns the sum of reads and writes, or 0 if r is nil.
func (r *Rates) Total() float64 {
	if r == nil {
		return 0
	}
	return r.Reads + r.Writes
}

// PeerLag says how far replication to a peer is behind.
type PeerLag struct {
	// LagMs is the age of the oldest edit that a region server is shipping. For a queue that nobody ships, it is the
	// time since the queue was last known to be shipped. It is nil if neither is known.
	LagMs *int64 `json:"lagMs,omitempty" doc:"how far the peer is behind; missing if that is not known"`
	// Server is the full name of the region server that is furthest behind, or whose lag is not known.
	Server string `json:"server,omitempty" doc:"the region server that is furthest behind, or whose lag is not known"`
	// Stalled means that the peer is behind, and has not caught up at all for some minutes.
	Stalled bool `json:"stalled,omitempty" doc:"it is over five minutes behind, and is not catching up"`
}

// PeerStatus says whether replication to a peer keeps up.
type PeerStatus struct {
	ID string `json:"id"`
	// State is nil if it cannot be read.
	State *payload.PeerState `json:"state,omitempty" doc:"missing if it cannot be read"`
	PeerLag
	// WALs is nil if the queues are not known.
	WALs *int `json:"waitingWals,omitempty" doc:"closed WALs in its queues; missing if those are not known"`
}

// Disabled reports whether the peer is known to be disabled.
func (p PeerStatus) Disabled() bool { return p.State != nil && *p.State == payload.PeerDisabled }

// PeerStatuses combines the peers, their queues and the region servers' reports. It has the order of the peers.
func (s *Snapshot) PeerStatuses(now time.Time) []PeerStatus {
	all := make([]PeerStatus, len(s.Replication.Peers.Rows))
	waiting := map[string]int{}
	for _, q := range s.Replication.Queues.Rows {
		waiting[q.Peer] += q.Closed
	}
	reports := s.Probes.CurrentReports(now)
	for i, peer := range s.Replication.Peers.Rows {
		p := &all[i]
		p.ID = peer.ID
		if reports != nil {
			p.PeerLag = reports.Peers[peer.ID]
		}
		if !s.Cluster.Counts.QueuesUnknown {
			p.WALs = new(waiting[peer.ID])
		}
		if peer.StateOrigin == nil || peer.StateOrigin.Err != nil {
			continue
		}
		p.State = &peer.State
		if since := peer.StateOrigin.Mtime; p.Disabled() && !since.IsZero() {
			if lag := max(now.Sub(since).Milliseconds(), 0); p.LagMs == nil || *p.LagMs < lag {
				p.LagMs = &lag
			}
		}
	}
	return all
}
