package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the datatree.Scopes that limit which znodes a query keeps in memory: clusterScope for the HBase
// clusters, and excerpt for any other znode.

// errTooLarge means that a query needs more memory than Options.MaxBytes.
var errTooLarge = errors.New("the answer needs too much memory")

// budget stops a reading when its context ends, or when its tree has grown too large.
type budget struct {
	ctx context.Context
	o   *Options
}

// Check implements datatree.Scope.
func (b budget) Check(t *datatree.Tree) error { return b.allow(t.Bytes()) }

func (b budget) allow(bytes int64) error {
	if b.o.MaxBytes > 0 && bytes > b.o.MaxBytes {
		return fmt.Errorf("%w, over %d MiB: on this server's machine, use --zk-data %s instead",
			errTooLarge, b.o.MaxBytes>>20, b.o.Dir)
	}
	return b.ctx.Err()
}

// optionalBytes returns how much memory a reading may use for znodes that it may turn out not to need.
func (o *Options) optionalBytes() int64 { return cmp.Or(o.MaxBytes/4, 256<<20) }

// clusterScope is the scope of a query about HBase: the clusters' znodes, their ancestors, and the names of all
// ephemeral znodes, which Sessions lists.
type clusterScope struct {
	budget
	parents, ancestors map[znode.Path]bool
	longest            int // the length of the longest parent
	// found collects the parents of other clusters. It is nil unless they are being discovered.
	found map[znode.Path]bool
}

func newClusterScope(ctx context.Context, o *Options) *clusterScope {
	c := &clusterScope{budget: budget{ctx, o}, parents: map[znode.Path]bool{}, ancestors: map[znode.Path]bool{}}
	for _, parent := range o.Roots {
		c.add(znode.Path(parent))
	}
	if len(o.Roots) == 0 { // a right guess saves reading the snapshot again
		c.add(znode.Path(znodepaths.Parent("")))
	}
	return c
}

func (c *clusterScope) add(parent znode.Path) {
	c.parents[parent], c.longest = true, max(c.longest, len(parent))
	addAncestors(c.ancestors, parent)
}

func addAncestors(set map[znode.Path]bool, p znode.Path) {
	for ; p != znode.Root && !set[p.Parent()]; p = p.Parent() {
		set[p.Parent()] = true
	}
}

// covers reports whether p is the parent of a cluster, or below one.
func (c *clusterScope) covers(p znode.Path) bool {
	for end := 1; end <= min(len(p), c.longest); end++ {
		if (end == 1 || end == len(p) || p[end] == '/') && c.parents[p[:end]] {
			return true
		}
	}
	return false
}

// Holds implements datatree.Scope.
func (c *clusterScope) Holds(p znode.Path, ephemeral bool) datatree.Extent {
	if c.covers(p) {
		return datatree.Full
	}
	c.discover(p)
	switch {
	case len(p) < c.longest && c.ancestors[p]:
		return datatree.Full
	case ephemeral:
		return datatree.Stub
	}
	return datatree.Nothing
}

// discover records the parent of p as a new cluster, if p is a znode by which clusters are recognized.
func (c *clusterScope) discover(p znode.Path) {
	if c.found != nil && marksParent(p) && !c.covers(p) {
		c.found[p.Parent()] = true
	}
}

// marksParent reports whether the znode at p shows that its parent is the parent znode of a cluster.
func marksParent(p znode.Path) bool {
	above, name := p.Parent(), p.Name()
	return znodepaths.MarkedAt(string(above), func(mark string) bool { return mark == name }) &&
		above != znode.Root && !znodepaths.Within(string(above), "/"+znodepaths.Reserved)
}

// loader returns the loader of the clusters that exist at any time from a snapshot to the end of r. A cluster may have
// znodes before it can be recognized, so all clusters must be discovered before the replay begins.
func (c *clusterScope) loader(r *reading) loader {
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

// discoverInLogs discovers the clusters that first become recognizable after the given transaction.
func (c *clusterScope) discoverInLogs(r *reading, after znode.Zxid) {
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

// excerpt is the scope of a query about one znode outside the clusters: that znode and the names of its children. As
// far as memory allows, it adds the children of other znodes, in the order in which a walk of the tree is likely to ask
// for them.
type excerpt struct {
	budget
	target           znode.Path
	depth            int       // of target
	maxOptionalBytes int64     // the size from which lists of children are left out
	cut              *listRank // the first list that is left out, or nil
	// ancestors has the ancestors of target and of all ephemeral znodes, because their ACLs decide who may see those.
	ancestors map[znode.Path]bool

	tree     *datatree.Tree
	children map[znode.Path][]string
}

// listRank is the priority of a znode's list of children in an excerpt. The lists that sort last are dropped first.
type listRank struct {
	group, depth int
	path         znode.Path
}

// The groups of a listRank, by their position relative to the excerpt's target.
const (
	groupSubtree = iota
	groupAncestors
	groupFollowing
	groupPreceding
)

func (r listRank) compare(other listRank) int {
	return cmp.Or(cmp.Compare(r.group, other.group), cmp.Compare(r.depth, other.depth), cmp.Compare(r.path, other.path))
}

func depthOf(p znode.Path) int { return strings.Count(strings.TrimSuffix(string(p), "/"), "/") }

func (e *excerpt) rank(p znode.Path) listRank {
	r := listRank{groupFollowing, depthOf(p), p}
	switch {
	case znodepaths.Within(string(p), string(e.target)):
		r.group = groupSubtree
	case znodepaths.Within(string(e.target), string(p)):
		r.group, r.depth = groupAncestors, -r.depth
	case r.compare(listRank{groupFollowing, e.depth, e.target}) < 0:
		r.group = groupPreceding
	}
	return r
}

// lists reports whether the excerpt has all children of p in full.
func (e *excerpt) lists(p znode.Path) bool { return e.cut == nil || e.rank(p).compare(*e.cut) < 0 }

// Holds implements datatree.Scope.
func (e *excerpt) Holds(p znode.Path, _ bool) datatree.Extent {
	switch {
	case p == e.target, p == znode.Root, e.lists(p.Parent()):
		return datatree.Full
	case p.Parent() == e.target, e.ancestors[p]:
		return datatree.Stub
	}
	return datatree.Nothing
}

// Check implements datatree.Scope.
func (e *excerpt) Check(t *datatree.Tree) error {
	if t.Bytes() > e.maxOptionalBytes && e.lists(e.target) {
		e.narrow(t)
	}
	return e.budget.Check(t)
}

// narrow drops the lists of children with the lowest priority, so that the tree has room to grow again.
func (e *excerpt) narrow(t *datatree.Tree) {
	sizes := map[listRank]int64{}
	for p, n := range t.All() {
		if e.lists(p.Parent()) {
			sizes[e.rank(p.Parent())] += n.Bytes(p)
		}
	}
	room := e.maxOptionalBytes * 3 / 4
	e.cut = new(e.rank(e.target)) // in case all lists fit
	for _, r := range slices.SortedFunc(maps.Keys(sizes), listRank.compare) {
		if room -= sizes[r]; room < 0 {
			e.cut = &r
			break
		}
	}
	t.Trim()
}

// has reports whether the excerpt can answer Read (if whole is set) or Peek for the znode at p.
func (e *excerpt) has(p znode.Path, whole bool) bool {
	held := e.Holds(p, false)
	if !whole {
		return held != datatree.Nothing
	}
	return p == e.target || held == datatree.Full && e.lists(p)
}

// excerptWith returns the last excerpt if it has p, and otherwise reads a new one.
func (q *Quorum) excerptWith(ctx context.Context, p znode.Path, whole bool) (*excerpt, error) {
	select {
	case q.excerptLock <- struct{}{}:
		defer func() { <-q.excerptLock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if q.excerpt != nil && q.excerpt.has(p, whole) {
		return q.excerpt, nil
	}
	e := &excerpt{budget: budget{ctx, &q.o}, target: p, depth: depthOf(p), ancestors: map[znode.Path]bool{}}
	if e.maxOptionalBytes = q.o.optionalBytes(); q.excerpt != nil {
		e.maxOptionalBytes *= 3 // this may be a walk, which should not read the files too often
	}
	addAncestors(e.ancestors, p)
	q.set(func() {
		q.excerpt = nil
		for id := range q.tree.Sessions {
			for owned := range q.tree.Ephemerals(id) {
				addAncestors(e.ancestors, owned)
			}
		}
	})
	err := q.o.readWithoutSlot(ctx, func(r *reading) (err error) { // the caller may hold a slot: see Changes
		if err := q.resumeAtPoint(r); err != nil {
			return err
		}
		e.tree, err = r.tree(ctx, r.loader(e))
		return err
	})
	if err != nil {
		return nil, err
	}
	e.children = e.tree.Children()
	q.set(func() { q.excerpt = e })
	return e, nil
}
