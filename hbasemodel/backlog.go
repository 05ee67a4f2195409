package hbasemodel

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file stores a large replication backlog compactly, so that its znodes need little memory.

// maxFullZnodes is the number of znodes in a cluster above which further replication backlog is stored as compactNodes.
// The views count that backlog, but do not list it.
const maxFullZnodes = 20_000

// compactNode holds all that is needed of an empty znode that has not changed since it was created.
type compactNode struct {
	czxid, ctime int64
	access       Access
	closed       bool
}

// isBacklog reports whether n is a file that waits for replication, and fits into a compactNode.
func (n *node) isBacklog() bool {
	o := &n.origin
	return (n.kind == znodes.KindQueueWAL || n.kind == znodes.KindHFileRef) &&
		o.Length == 0 && o.Version == 0 && o.Session == 0 && !o.Hidden
}

// store stores the znode at rel, in either c.nodes or c.backlog. If n is nil, it removes the znode from both.
func (c *cluster) store(rel string, n *node) {
	delete(c.nodes, rel)
	delete(c.backlog, rel)
	switch {
	case n == nil:
	case len(c.nodes) >= maxFullZnodes && n.isBacklog():
		c.backlog[rel] = compactNode{n.origin.Czxid, n.origin.Ctime.UnixMilli(), n.access, n.closed}
	default:
		c.nodes[rel] = n
	}
}

// lookUp returns the znode at rel, or nil.
func (c *cluster) lookUp(rel string) *node {
	b, brief := c.backlog[rel]
	if !brief {
		return c.nodes[rel]
	}
	at := time.UnixMilli(b.ctime)
	stat := Stat{Czxid: b.czxid, Mzxid: b.czxid, Ctime: at, Mtime: at}
	n := newNode(rel, Znode{Path: c.path(rel), Data: []byte{}, Stat: stat})
	n.access, n.closed = b.access, b.closed
	return n
}

// listedWALs returns the WALs of a queue that are stored in full, and the oldest of the compact ones, in any order.
func (c *cluster) listedWALs(queue string) []WAL {
	listed, oldest, czxid := []WAL{}, "", int64(0)
	for rel := range c.children[queue] {
		switch b, brief := c.backlog[rel]; {
		case !brief:
			listed = append(listed, walOf(c.nodes[rel]))
		case oldest == "" || cmp.Or(cmp.Compare(b.czxid, czxid), cmp.Compare(rel, oldest)) < 0:
			oldest, czxid = rel, b.czxid
		}
	}
	if oldest != "" {
		listed = append(listed, walOf(c.lookUp(oldest)))
	}
	return listed
}
