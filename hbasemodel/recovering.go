package hbasemodel

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// RecoveringRegion is a region whose edits are replayed from the WALs of servers
// that died: one of recovering-regions, 1.x (ZKSplitLogManagerCoordination).
type RecoveringRegion struct {
	// Region is the encoded name, as the znode is named.
	Region string `json:"region"`
	// From are the servers that had it, sorted by name.
	From   []RecoveringFrom `json:"from"`
	Since  time.Time        `json:"since,omitzero"`
	Origin Origin           `json:"origin"`
}

// RecoveringFrom is how far a server had flushed a region.
type RecoveringFrom struct {
	Name string `json:"name"`
	// Server is the same, the zero value where the name is none.
	Server payload.ServerName `json:"server"`
	// LastFlushed is the last sequence id of which everything is on disk.
	LastFlushed uint64 `json:"lastFlushed"`
	Origin      Origin `json:"origin"`
}

func (c *cluster) recoveringRegion(n *node) *RecoveringRegion {
	row := &RecoveringRegion{
		Region: n.name, From: make([]RecoveringFrom, 0, len(c.children[n.rel])),
		Since: n.origin.Ctime, Origin: n.origin,
	}
	for _, child := range slices.Sorted(maps.Keys(c.children[n.rel])) {
		from := c.nodes[child]
		row.From = append(row.From, RecoveringFrom{
			Name: from.name, Server: from.server, Origin: from.origin,
			LastFlushed: as[znodes.RegionSequences](from).LastFlushed,
		})
	}
	return row
}
