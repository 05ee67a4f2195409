package zkserver

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// treeFollower is one call of FollowTree.
type treeFollower struct {
	scope TreeScope
	wake  chan struct{} // holds a token if there is something in the queue; 1

	mu    sync.Mutex
	queue []treeEvent // at most treeQueue
	spare []treeEvent // the last queue, to be used again
	over  bool        // more happened than the queue could take
	// changed has the znodes whose data changed while the queue was half full. Each is there once, however busy it is.
	changed map[znode.Path]bool // at most treeChanged

	// chosen are the znodes that are followed with all below them, where the scope has no roots. FollowTree's goroutine
	// changes it under the replica's read lock; event holds the write lock.
	chosen map[znode.Path]bool
	// fresh says that the tree was told, and its changes meanwhile were not. It is that goroutine's.
	fresh bool
}

// treeEvent is what happened to a znode, or why it is gone.
type treeEvent struct {
	typ       znode.EventType
	path      znode.Path
	zxid      znode.Zxid
	departure *Departure // nil: typ has happened
}

// treeStep is what the sink is told: a znode, that it is gone, or why.
type treeStep struct {
	path      znode.Path
	node      *tree.Node // nil: gone
	zxid      znode.Zxid // of the deletion
	departure *Departure // nil: it is one of the others
}

// event notes what happened, or that it was too much, unless the sink will not hear of it anyway. It is
// O(1) but for the number of roots.
func (f *treeFollower) event(e treeEvent) {
	if f.follows(e.path) || f.mayChoose(e) {
		f.enqueue(e)
	}
}

func (f *treeFollower) enqueue(e treeEvent) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.over:
		return
	case e.typ == znode.EventDataChanged && len(f.queue) >= treeQueue/2 && len(f.changed) < treeChanged:
		if f.changed == nil {
			f.changed = map[znode.Path]bool{}
		}
		f.changed[e.path] = true
	case len(f.queue) == treeQueue:
		f.over, f.queue, f.changed = true, nil, nil
	default:
		f.queue = append(f.queue, e)
	}
	f.rouse()
}

// mayChoose reports whether e can cause a znode to be chosen. Only names decide that, not data.
func (f *treeFollower) mayChoose(e treeEvent) bool {
	return e.typ != znode.EventDataChanged && f.concerns(e.path) && (decides(e.path) || f.marks(e.path))
}

// retell has the whole tree be told again.
func (f *treeFollower) retell() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.over, f.queue, f.changed = true, nil, nil
	f.rouse()
}

func (f *treeFollower) rouse() {
	select {
	case f.wake <- struct{}{}:
	default: // it is awake
	}
}

// concerns reports whether p can be in the scope.
func (f *treeFollower) concerns(p znode.Path) bool {
	if len(f.scope.Roots) == 0 {
		return p != znode.Root && !below(p, znode.ZooKeeper)
	}
	for _, r := range f.scope.Roots {
		if below(p, r) {
			return true
		}
	}
	return false
}

// below reports whether p is r or below it.
func below(p, r znode.Path) bool {
	rest, ok := strings.CutPrefix(string(p), string(r))
	return ok && (rest == "" || rest[0] == '/' || r == znode.Root)
}

// topOf returns the child of / that p, which is not /, is or is below.
func topOf(p znode.Path) znode.Path {
	if i := strings.IndexByte(string(p[1:]), '/'); i >= 0 {
		return p[:i+1]
	}
	return p
}

// decides reports whether p, which is not /, bears on what TreeScope.Choose says: it is a child of /, or a
// child of one.
func decides(p znode.Path) bool { return len(p.Parent()) <= len(topOf(p)) }

// marks reports whether p has its parent chosen by TreeScope.Marks.
func (f *treeFollower) marks(p znode.Path) bool { return slices.Contains(f.scope.Marks, p.Name()) }

// take empties the queue. The result is valid until the next call.
func (f *treeFollower) take() (events []treeEvent, over bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	events, over = f.queue, f.over
	f.queue, f.spare, f.over = f.spare[:0], events, false
	for p := range f.changed {
		events = append(events, treeEvent{typ: znode.EventDataChanged, path: p})
	}
	f.changed = nil
	return events, over
}

// forget empties the queue: the whole tree will be told. The caller holds the replica's read lock.
func (f *treeFollower) forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue, f.changed, f.over = f.queue[:0], nil, false
	f.chosen, f.fresh = map[znode.Path]bool{}, true
}

// roots returns what the sink is to be told with all that is below.
func (f *treeFollower) roots(r *replica.Replica) []znode.Path {
	if len(f.scope.Roots) > 0 {
		return f.scope.Roots
	}
	var roots, others []znode.Path
	r.View(func(v *replica.View) {
		for _, name := range v.Children(znode.Root) {
			if p := znode.Root.Child(name); f.choose(v, p) {
				roots = append(roots, p)
			} else if len(f.scope.Marks) > 0 {
				others = append(others, p)
			}
		}
	})
	for walk := replica.NewWalk(others...); !walk.Done(); {
		r.View(func(v *replica.View) {
			for p, n := range walk.Next(v, treeBatch) {
				if n.Children > 0 && f.choose(v, p) {
					roots = append(roots, p)
				}
			}
		})
	}
	return roots
}

// choose reports whether p is to be followed from now on, and remembers it.
func (f *treeFollower) choose(v *replica.View, p znode.Path) bool {
	if !f.concerns(p) || f.follows(p) || v.Node(p) == nil {
		return false
	}
	has := func(name string) bool { return v.Node(p.Child(name)) != nil }
	if slices.ContainsFunc(f.scope.Marks, has) || p == topOf(p) && f.scope.Choose != nil && f.scope.Choose(has) {
		f.chosen[p] = true
	}
	return f.chosen[p]
}

// follows reports whether the sink is told of p.
func (f *treeFollower) follows(p znode.Path) bool {
	if concerned := f.concerns(p); !concerned || len(f.scope.Roots) > 0 {
		return concerned
	}
	for ; p != znode.Root && len(f.chosen) > 0; p = p.Parent() {
		if f.chosen[p] {
			return true
		}
	}
	return false
}

// deletedDuringWalk returns the znodes that the sink must drop after the first walk, with the zxids of their deletions.
// The walk may have seen a znode that replaced a deleted one, so the result includes that znode's descendants.
func (f *treeFollower) deletedDuringWalk(v *replica.View, events []treeEvent) map[znode.Path]znode.Zxid {
	gone := map[znode.Path]znode.Zxid{}
	for _, e := range events {
		_, listed := gone[e.path]
		if listed || e.typ != znode.EventDeleted || !f.follows(e.path) {
			continue
		}
		gone[e.path] = e.zxid
		for p := range replica.NewWalk(e.path).Next(v, v.NodeCount()) {
			gone[p] = e.zxid
		}
	}
	return gone
}

// steps makes of what happened what the sink is told: what went, in the order in which it did, and
// then the present state of all that was touched and is there, parents before children.
func (f *treeFollower) steps(v *replica.View, events []treeEvent) []treeStep {
	var steps []treeStep
	past := func(of func(znode.Path) bool) {
		for _, d := range departures(v, of) {
			steps = append(steps, treeStep{path: d.Path, departure: &d})
		}
	}
	touched := map[znode.Path]bool{}
	if f.fresh {
		past(f.follows)
		gone := f.deletedDuringWalk(v, events)
		for _, p := range slices.Backward(slices.Sorted(maps.Keys(gone))) {
			steps = append(steps, treeStep{path: p, zxid: gone[p]})
			touched[p] = true
		}
	}
	untold := map[znode.Path]bool{} // the sink does not know of them, and need not hear that they go
	open := map[znode.Path]bool{}   // znodes that are not followed, to be looked at
	for _, e := range events {
		switch {
		case e.departure != nil:
			if !f.fresh && f.follows(e.path) { // else it is, or will be, among the past ones
				steps = append(steps, treeStep{path: e.path, departure: e.departure})
			}
			continue
		case !f.follows(e.path):
			if open[topOf(e.path)] = true; f.marks(e.path) {
				open[e.path.Parent()] = true
			}
			continue
		}
		if e.typ == znode.EventDeleted && !untold[e.path] && !f.fresh {
			steps = append(steps, treeStep{path: e.path, zxid: e.zxid})
		}
		if e.typ == znode.EventCreated || e.typ == znode.EventDeleted {
			untold[e.path] = true
			touched[e.path.Parent()] = true // it has one child more, or less
		}
		touched[e.path] = true
		if e.typ == znode.EventDeleted && f.chosen[e.path] {
			delete(f.chosen, e.path)
			open[e.path] = true
		}
	}
	f.fresh = false
	for _, p := range slices.Sorted(maps.Keys(touched)) {
		if n := v.Node(p); n != nil && f.follows(p) {
			steps = append(steps, treeStep{path: p, node: n})
		}
	}
	for _, top := range slices.Sorted(maps.Keys(open)) {
		if !f.choose(v, top) {
			continue
		}
		for p, n := range replica.NewWalk(top).Next(v, v.NodeCount()) {
			steps = append(steps, treeStep{path: p, node: n})
		}
		past(func(p znode.Path) bool { return below(p, top) })
	}
	return steps
}
