package replay

import (
	"context"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// clusters is the scope of a question about HBase: the clusters' znodes, those above them, and the names of all
// ephemeral znodes, which the sessions list.
type clusters struct {
	budget
	parents, above map[znode.Path]bool
	longest        int // the length of the longest parent
	// found collects the parents of other clusters. It is nil unless they are being discovered.
	found map[znode.Path]bool
}

func newClusters(ctx context.Context, o *Options) *clusters {
	c := &clusters{budget: budget{ctx, o}, parents: map[znode.Path]bool{}, above: map[znode.Path]bool{}}
	for _, parent := range o.Roots {
		c.add(znode.Path(parent))
	}
	if len(o.Roots) == 0 { // a right guess saves reading the snapshot again
		c.add(znode.Path(znodepaths.Parent("")))
	}
	return c
}

func (c *clusters) add(parent znode.Path) {
	c.parents[parent], c.longest = true, max(c.longest, len(parent))
	addAncestors(c.above, parent)
}

func addAncestors(set map[znode.Path]bool, p znode.Path) {
	for ; p != znode.Root && !set[p.Parent()]; p = p.Parent() {
		set[p.Parent()] = true
	}
}

// covers reports whether p is the parent of a cluster, or below one.
func (c *clusters) covers(p znode.Path) bool {
	for end := 1; end <= min(len(p), c.longest); end++ {
		if (end == 1 || end == len(p) || p[end] == '/') && c.parents[p[:end]] {
			return true
		}
	}
	return false
}

// Holds implements datatree.Scope.
func (c *clusters) Holds(p znode.Path, ephemeral bool) datatree.Extent {
	if c.covers(p) {
		return datatree.Full
	}
	c.discover(p)
	switch {
	case len(p) < c.longest && c.above[p]:
		return datatree.Full
	case ephemeral:
		return datatree.Stub
	}
	return datatree.Nothing
}

// discover notes the cluster that the znode at p marks, if any.
func (c *clusters) discover(p znode.Path) {
	if c.found != nil && marksParent(p) && !c.covers(p) {
		c.found[p.Parent()] = true
	}
}

// marksParent reports whether the znode at p makes its parent that of a cluster.
func marksParent(p znode.Path) bool {
	above, name := p.Parent(), p.Name()
	return znodepaths.MarkedAt(string(above), func(mark string) bool { return mark == name }) &&
		above != znode.Root && !znodepaths.Within(string(above), "/"+znodepaths.Reserved)
}

// loader returns the loader of the clusters that exist at any time from a snapshot to the end of r. A cluster may
// have znodes before it has a mark, so it must be known from the start.
func (c *clusters) loader(r *reading) loader {
	if len(c.o.Roots) > 0 {
		return r.loader(c)
	}
	return func(from znode.Zxid) (*datatree.Tree, error) {
		c.found = map[znode.Path]bool{}
		tree, err := r.files.Tree(from, c)
		if tree != nil && tree.Zxid < r.last {
			c.discoverInLogs(r, tree.Zxid)
		}
		found := c.found
		if c.found = nil; tree == nil || len(found) == 0 {
			return tree, err
		}
		for parent := range found {
			c.add(parent)
		}
		return r.files.Tree(from, c)
	}
}

// discoverInLogs discovers the clusters that are marked after a transaction.
func (c *clusters) discoverInLogs(r *reading, after znode.Zxid) {
	mayCreate := func(txn *datatree.Txn) bool { return txn.Op != proto.OpSetData }
	_ = r.files.Scan(after, mayCreate, func(txn *datatree.Txn) bool { // the replay reports errors
		for p, kind := range txn.Paths() {
			if kind == record.ZnodeCreated {
				c.discover(p)
			}
		}
		return txn.Zxid < r.last && c.ctx.Err() == nil
	})
}
