package tree

import (
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file tracks registrations: the ephemeral znodes of HBase's active masters and region servers. The store has a
// key of its own for each, beside the log.

// Registration describes the creation or deletion of a registration (znode.Path.Registration).
type Registration struct {
	Path  znode.Path
	Czxid znode.Zxid
	// Node is the created znode, or nil if the znode with that Czxid is deleted.
	Node *record.Node
}

// recordRegistration records that the znode n at path is created or deleted, if it is a registration.
func (p *plan) recordRegistration(path znode.Path, n *Node, created bool) {
	if n.Owner.Kind() != znode.Ephemeral || !path.Office() {
		return
	}
	o := Registration{Path: path, Czxid: n.Czxid}
	if created {
		o.Node = &n.Node
	}
	p.registrations = append(p.registrations, o)
}

// Registrations returns the registrations that the batch creates or deletes. It leaves out those that are both created
// and deleted within the batch.
func (b *Batch) Registrations() []Registration {
	var all []Registration
	for _, o := range b.registrations {
		all = slices.DeleteFunc(all, func(before Registration) bool {
			return before.Path == o.Path && before.Czxid == o.Czxid
		})
		if o.Node != nil || o.Czxid < b.first {
			all = append(all, o)
		}
	}
	return all
}
