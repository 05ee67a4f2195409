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

// errTooLarge means that a question needs more memory than Options.MaxBytes.
var errTooLarge = errors.New("the answer needs too much memory")

// budget ends a reading that nobody awaits, or whose tree has grown too large.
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

// spare returns how much a reading may hold of znodes that it has not proved to need.
func (o *Options) spare() int64 { return cmp.Or(o.MaxBytes/4, 256<<20) }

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

// excerpt is the scope of a question about one znode outside the clusters: that znode and the names of its children.
// As far as they fit, it adds the children of other znodes, in the order in which a walk is likely to ask for them.
type excerpt struct {
	budget
	asked znode.Path
	depth int   // of asked
	spare int64 // the size from which lists of children are left out
	cut   *rank // the first list that is left out, or nil
	// above has the ancestors of asked and of all ephemeral znodes, whose ACLs say who may see those.
	above map[znode.Path]bool

	tree     *datatree.Tree
	children map[znode.Path][]string
}

// rank is the place of a znode's list of children in an excerpt.
type rank struct {
	group, depth int
	path         znode.Path
}

// The groups of a rank.
const (
	subtree = iota
	ancestors
	following
	preceding
)

func (r rank) compare(other rank) int {
	return cmp.Or(cmp.Compare(r.group, other.group), cmp.Compare(r.depth, other.depth), cmp.Compare(r.path, other.path))
}

func depthOf(p znode.Path) int { return strings.Count(strings.TrimSuffix(string(p), "/"), "/") }

func (e *excerpt) rank(p znode.Path) rank {
	r := rank{following, depthOf(p), p}
	switch {
	case znodepaths.Within(string(p), string(e.asked)):
		r.group = subtree
	case znodepaths.Within(string(e.asked), string(p)):
		r.group, r.depth = ancestors, -r.depth
	case r.compare(rank{following, e.depth, e.asked}) < 0:
		r.group = preceding
	}
	return r
}

// lists reports whether the excerpt has all children of p in full.
func (e *excerpt) lists(p znode.Path) bool { return e.cut == nil || e.rank(p).compare(*e.cut) < 0 }

// Holds implements datatree.Scope.
func (e *excerpt) Holds(p znode.Path, _ bool) datatree.Extent {
	switch {
	case p == e.asked, p == znode.Root, e.lists(p.Parent()):
		return datatree.Full
	case p.Parent() == e.asked, e.above[p]:
		return datatree.Stub
	}
	return datatree.Nothing
}

// Check implements datatree.Scope.
func (e *excerpt) Check(t *datatree.Tree) error {
	if t.Bytes() > e.spare && e.lists(e.asked) {
		e.narrow(t)
	}
	return e.budget.Check(t)
}

// narrow leaves out the last lists, so that there is room to grow again.
func (e *excerpt) narrow(t *datatree.Tree) {
	sizes := map[rank]int64{}
	for p, n := range t.All() {
		if e.lists(p.Parent()) {
			sizes[e.rank(p.Parent())] += n.Bytes(p)
		}
	}
	room := e.spare * 3 / 4
	e.cut = new(e.rank(e.asked)) // if no list is to blame
	for _, r := range slices.SortedFunc(maps.Keys(sizes), rank.compare) {
		if room -= sizes[r]; room < 0 {
			e.cut = &r
			break
		}
	}
	t.Trim()
}

// has reports whether the excerpt can answer Read for the znode at p, or else Peek.
func (e *excerpt) has(p znode.Path, whole bool) bool {
	held := e.Holds(p, false)
	if !whole {
		return held != datatree.Nothing
	}
	return p == e.asked || held == datatree.Full && e.lists(p)
}

// excerptWith returns the last excerpt if it has p, and otherwise reads a new one.
func (q *Quorum) excerptWith(ctx context.Context, p znode.Path, whole bool) (*excerpt, error) {
	select {
	case q.excerpting <- struct{}{}:
		defer func() { <-q.excerpting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if q.excerpt != nil && q.excerpt.has(p, whole) {
		return q.excerpt, nil
	}
	e := &excerpt{budget: budget{ctx, &q.o}, asked: p, depth: depthOf(p), above: map[znode.Path]bool{}}
	if e.spare = q.o.spare(); q.excerpt != nil { // this may be a walk, which should not read the files too often
		e.spare *= 3
	}
	addAncestors(e.above, p)
	q.set(func() {
		q.excerpt = nil
		for id := range q.tree.Sessions {
			for owned := range q.tree.Ephemerals(id) {
				addAncestors(e.above, owned)
			}
		}
	})
	err := q.o.readAtOnce(ctx, func(r *reading) (err error) { // the caller may hold a slot: see Changes
		if err := q.again(r); err != nil {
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
