package replay

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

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
