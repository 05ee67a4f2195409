package replica

import (
	"iter"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file changes single znodes, and keeps the View's indexes, sums and quotas consistent with them.

// node is a znode in the tree. The tree.Node that readers get is immutable: a change replaces it.
type node struct {
	*tree.Node
	parent   *node    // nil for the root
	children *listing // nil if there are none
	acl      *sharedACL
	// contentHash caches contentHash, so that adding a child does not hash the data again.
	contentHash uint64
	// usage sums up the znode and its descendants, so that reading it needs no walk under the lock.
	usage quota.Usage
}

// addUsage adds change to the usage of n and of all its ancestors.
func (n *node) addUsage(change quota.Usage) {
	for ; n != nil && change != (quota.Usage{}); n = n.parent {
		n.usage = n.usage.Add(change)
	}
}

// change replaces the znode n at p with a copy, lets do modify the data or the ACL of the copy, and updates the digest.
func (v *View) change(p znode.Path, n *node, do func(*tree.Node)) {
	v.digest -= n.hash()
	next := *n.Node
	do(&next)
	n.Node, n.contentHash = &next, contentHash(p, &next.Node)
	v.digest += n.hash()
}

// create adds a znode, and takes ownership of the tree.Node. The caller must add it to its parent's children.
func (v *View) create(p znode.Path, is *tree.Node, parent *node) *node {
	n := &node{Node: is, parent: parent}
	v.nodes[p] = n
	v.index(p, n)
	return n
}

// index adds a new znode to the view's sums and indexes.
func (v *View) index(p znode.Path, n *node) {
	v.size += int64(len(p) + len(n.Data))
	n.addUsage(quota.Of(n.Data))
	v.shareACL(n)
	n.contentHash = contentHash(p, &n.Node.Node)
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
	n.addUsage(quota.Of(c.Data).Minus(quota.Of(n.Data)))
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
	n.addUsage(quota.Usage{}.Minus(quota.Of(n.Data)))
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
			v.ephemeralCount++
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
			v.ephemeralCount--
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

// quotaState holds the limits of a quota for which at least one znode exists. Its usage comes from the tree, and is
// never read from zookeeper_stats.
type quotaState struct {
	limits    quota.Limits // Unlimited if zookeeper_limits does not exist
	hasLimits bool         // zookeeper_limits exists
	hasStats  bool         // zookeeper_stats exists
}

// addQuota updates the quotas if the znode at p is part of one. It returns an error if the limits cannot be parsed.
func (v *View) addQuota(p znode.Path, data []byte) (err error) {
	of, part := quota.Split(p)
	if part == quota.None {
		return nil
	}
	b := v.quotas[of]
	if b == nil {
		b = &quotaState{limits: quota.Unlimited}
		v.quotas[of] = b
	}
	if part == quota.Stats {
		b.hasStats = true
		return nil
	}
	b.hasLimits = true
	b.limits, err = quota.ParseLimits(data)
	return err
}

// removeQuota undoes addQuota.
func (v *View) removeQuota(p znode.Path) {
	of, part := quota.Split(p)
	b := v.quotas[of]
	switch {
	case part == quota.None || b == nil:
		return
	case part == quota.Stats:
		b.hasStats = false
	default:
		b.hasLimits, b.limits = false, quota.Unlimited
	}
	if !b.hasStats && !b.hasLimits {
		delete(v.quotas, of)
	}
}

// usage returns the usage of the znode at p and its descendants.
func (v *View) usage(p znode.Path) quota.Usage {
	if n := v.nodes[p]; n != nil {
		return n.usage
	}
	return quota.Usage{}
}

// Quota implements tree.View.
func (v *View) Quota(p znode.Path) (q tree.Quota, ok bool) {
	if len(v.quotas) == 0 {
		return q, false
	}
	for ; p != znode.Root; p = p.Parent() {
		if b := v.quotas[p]; b != nil && b.hasLimits {
			return b.quota(v, p), true
		}
	}
	return q, false
}

// Quotas yields all quotas, in no particular order. A quota without limits has quota.Unlimited.
func (v *View) Quotas() iter.Seq[tree.Quota] {
	return func(yield func(tree.Quota) bool) {
		for p, b := range v.quotas {
			if !yield(b.quota(v, p)) {
				return
			}
		}
	}
}

func (b *quotaState) quota(v *View, of znode.Path) tree.Quota {
	return tree.Quota{
		Of: of, Limits: b.limits, Complete: b.hasLimits && b.hasStats, Usage: v.usage(of), At: v.head.Zxid,
	}
}

// withUsage returns the znode n at p as readers see it: zookeeper_stats holds the current usage. As in
// DataTree.updateQuotaStat, its version does not change.
func (v *View) withUsage(p znode.Path, n *tree.Node) *tree.Node {
	of, part := quota.Split(p)
	if part != quota.Stats || v.quotas[of] == nil {
		return n
	}
	shown := *n
	shown.Data = v.usage(of).Text()
	return &shown
}
