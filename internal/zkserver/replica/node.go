package replica

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// node is a znode in the tree. The tree.Node that readers get is immutable: a change replaces it.
type node struct {
	*tree.Node
	parent   *node    // nil for the root
	children *listing // nil if there are none
	acl      *sharedACL
	// content caches contentHash, so that adding a child does not hash the data again.
	content uint64
	// usage is that of the znode and its descendants, so that no question about it needs a walk under the lock.
	usage quota.Usage
}

// count adds a change of n to its usage, and to that of its ancestors.
func (n *node) count(change quota.Usage) {
	for ; n != nil && change != (quota.Usage{}); n = n.parent {
		n.usage = n.usage.Add(change)
	}
}

// change replaces the znode n at p with a copy whose data or ACL do has modified, and updates the digest.
func (v *View) change(p znode.Path, n *node, do func(*tree.Node)) {
	v.digest -= n.hash()
	next := *n.Node
	do(&next)
	n.Node, n.content = &next, contentHash(p, &next.Node)
	v.digest += n.hash()
}

// create adds a znode, and takes ownership of is. The caller must add it to its parent's children.
func (v *View) create(p znode.Path, is *tree.Node, parent *node) *node {
	n := &node{Node: is, parent: parent}
	v.nodes[p] = n
	v.index(p, n)
	return n
}

// index adds a new znode to the view's sums and indexes.
func (v *View) index(p znode.Path, n *node) {
	v.size += int64(len(p) + len(n.Data))
	n.count(quota.Of(n.Data))
	v.shareACL(n)
	n.content = contentHash(p, &n.Node.Node)
	v.digest += n.hash()
	v.indexOwner(p, n.Owner)
}

// shareACL makes n use the shared copy of its ACL. No reader may have seen n.Node yet.
func (v *View) shareACL(n *node) {
	v.acls.release(n.acl)
	if n.acl = v.acls.acquire(n.ACL); n.acl != nil {
		n.ACL = n.acl.list
	}
}

// setData replaces the data of the znode n at p.
func (v *View) setData(p znode.Path, n *node, c *record.Change, zxid znode.Zxid, now int64) {
	v.size += int64(len(c.Data) - len(n.Data))
	n.count(quota.Of(c.Data).Minus(quota.Of(n.Data)))
	v.change(p, n, func(next *tree.Node) { next.SetData(c.Data, zxid, now) })
}

// setACL replaces the ACL of the znode n at p.
func (v *View) setACL(p znode.Path, n *node, acl []znode.ACL) {
	v.change(p, n, func(next *tree.Node) { next.SetACL(acl) })
	v.shareACL(n)
}

// remove deletes the znode n at p. The caller must update its parent.
func (v *View) remove(p znode.Path, n *node) {
	delete(v.nodes, p)
	v.digest -= n.hash()
	v.size -= int64(len(p) + len(n.Data))
	n.count(quota.Usage{}.Minus(quota.Of(n.Data)))
	v.removeQuota(p)
	v.unindexOwner(p, n.Owner)
	v.acls.release(n.acl)
}

// indexOwner adds p to the index of ephemeral, container or TTL znodes, depending on its owner.
func (v *View) indexOwner(p znode.Path, o znode.Owner) {
	switch o.Kind() {
	case znode.Ephemeral:
		l := v.ephemerals[o.Session()]
		if l == nil {
			l = &listing{}
			v.ephemerals[o.Session()] = l
		}
		if l.insert(string(p)) {
			v.ephemeral++
		}
	case znode.Container:
		v.containers[p] = struct{}{}
	case znode.TTL:
		v.ttls[p] = struct{}{}
	case znode.Persistent:
	}
}

// unindexOwner undoes indexOwner.
func (v *View) unindexOwner(p znode.Path, o znode.Owner) {
	switch o.Kind() {
	case znode.Ephemeral:
		l := v.ephemerals[o.Session()]
		if l != nil && l.remove(string(p)) {
			v.ephemeral--
			if l.len == 0 {
				delete(v.ephemerals, o.Session())
			}
		}
	case znode.Container:
		delete(v.containers, p)
	case znode.TTL:
		delete(v.ttls, p)
	case znode.Persistent:
	}
}
