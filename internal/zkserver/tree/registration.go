package tree

import (
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Office describes the creation or deletion of the znode of an active master or a region server
// (znode.Path.Office).
type Office struct {
	Path  znode.Path
	Czxid znode.Zxid
	// Node is the created znode, or nil if the znode with that Czxid is deleted.
	Node *record.Node
}

// office records that the znode n at path is created (comes) or deleted, if it belongs to an active master or
// a region server.
func (p *plan) office(path znode.Path, n *Node, comes bool) {
	if n.Owner.Kind() != znode.Ephemeral || !path.Office() {
		return
	}
	o := Office{Path: path, Czxid: n.Czxid}
	if comes {
		o.Node = &n.Node
	}
	p.offices = append(p.offices, o)
}

// Offices returns one Office for each such znode that the batch creates or deletes. It leaves out a znode
// that is both created and deleted within the batch.
func (b *Batch) Offices() []Office {
	var all []Office
	for _, o := range b.offices {
		all = slices.DeleteFunc(all, func(before Office) bool { return before.Path == o.Path && before.Czxid == o.Czxid })
		if o.Node != nil || o.Czxid < b.first {
			all = append(all, o)
		}
	}
	return all
}
