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

// This file holds the state behind Server.FollowTree. The replica's hooks put events into a bounded queue, and
// FollowTree's goroutine turns them into calls of the sink. If the queue overflows, the sink gets the whole tree again.

// treeFollower is the state of one call of FollowTree.
type treeFollower struct {
	scope TreeScope
	wake  chan struct{} // capacity 1; signals that there is something to send

	mu         sync.Mutex  // guards queue, spare, overflowed and changed
	queue      []treeEvent // at most treeQueue
	spare      []treeEvent // the last queue, to be used again
	overflowed bool        // the whole tree must be sent again; queue and changed are empty meanwhile
	// changed holds the znodes whose data changed while the queue was at least half full. It has one entry for each,
	// however often the znode changes.
	changed map[znode.Path]bool // at most treeChanged

	// chosen holds the roots of the subtrees that are followed, if the scope names no Roots. FollowTree's goroutine
	// changes it under the replica's read lock, and event reads it under the write lock.
	chosen map[znode.Path]bool
	// justWalked means that the sink has got the whole tree, but not yet the changes made during that walk. Only
	// FollowTree's goroutine uses it.
	justWalked bool
}

// treeEvent is a change to a znode, or its departure.
type treeEvent struct {
	typ       znode.EventType
	path      znode.Path
	zxid      znode.Zxid
	departure *Departure // nil for a change, which typ describes
}

// treeStep is one call of the sink: a Put, a Delete or a Departed.
type treeStep struct {
	path      znode.Path
	node      *tree.Node // nil for a Delete or a Departed
	zxid      znode.Zxid // of the deletion
	departure *Departure // set for a Departed
}

// event queues e if it may matter to the sink. Its cost does not depend on the size of the tree.
func (f *treeFollower) event(e treeEvent) {
	if f.follows(e.path) || f.mayChoose(e) {
		f.enqueue(e)
	}
}

func (f *treeFollower) enqueue(e treeEvent) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.overflowed:
		return
	case e.typ == znode.EventDataChanged && len(f.queue) >= treeQueue/2 && len(f.changed) < treeChanged:
		if f.changed == nil {
			f.changed = map[znode.Path]bool{}
		}
		f.changed[e.path] = true
	case len(f.queue) == treeQueue:
		f.overflowed, f.queue, f.changed = true, nil, nil
	default:
		f.queue = append(f.queue, e)
	}
	f.wakeUp()
}

// mayChoose reports whether e can cause a znode to be chosen. Only names decide that, not data.
func (f *treeFollower) mayChoose(e treeEvent) bool {
	return e.typ != znode.EventDataChanged && f.mayBeInScope(e.path) && (affectsChoose(e.path) || f.isMark(e.path))
}

// requestFullTree discards the queue, and makes FollowTree send the whole tree again.
func (f *treeFollower) requestFullTree() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.overflowed, f.queue, f.changed = true, nil, nil
	f.wakeUp()
}

func (f *treeFollower) wakeUp() {
	select {
	case f.wake <- struct{}{}:
	default: // a wake-up is pending
	}
}

// mayBeInScope reports whether p can be in the scope.
func (f *treeFollower) mayBeInScope(p znode.Path) bool {
	if len(f.scope.Roots) == 0 {
		return p != znode.Root && !isAtOrBelow(p, znode.ZooKeeper)
	}
	for _, r := range f.scope.Roots {
		if isAtOrBelow(p, r) {
			return true
		}
	}
	return false
}

// isAtOrBelow reports whether p is r or below it.
func isAtOrBelow(p, r znode.Path) bool {
	rest, ok := strings.CutPrefix(string(p), string(r))
	return ok && (rest == "" || rest[0] == '/' || r == znode.Root)
}

// topLevelOf returns the first component of p as a path, such as /a for /a/b/c. p must not be /.
func topLevelOf(p znode.Path) znode.Path {
	if i := strings.IndexByte(string(p[1:]), '/'); i >= 0 {
		return p[:i+1]
	}
	return p
}

// affectsChoose reports whether p can affect the result of TreeScope.Choose, because it is a child or a grandchild of
// /. p must not be /.
func affectsChoose(p znode.Path) bool { return len(p.Parent()) <= len(topLevelOf(p)) }

// isMark reports whether the name of p is in TreeScope.Marks, so that its parent is followed.
func (f *treeFollower) isMark(p znode.Path) bool { return slices.Contains(f.scope.Marks, p.Name()) }

// takeEvents empties the queue. The result is valid until the next call.
func (f *treeFollower) takeEvents() (events []treeEvent, overflowed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	events, overflowed = f.queue, f.overflowed
	f.queue, f.spare, f.overflowed = f.spare[:0], events, false
	for p := range f.changed {
		events = append(events, treeEvent{typ: znode.EventDataChanged, path: p})
	}
	f.changed = nil
	return events, overflowed
}

// reset empties the queue before the whole tree is sent. The caller holds the replica's read lock.
func (f *treeFollower) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queue, f.changed, f.overflowed = f.queue[:0], nil, false
	f.chosen, f.justWalked = map[znode.Path]bool{}, true
}

// roots returns the roots of the subtrees to send to the sink.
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

// choose adds p to the followed subtrees if the scope selects it, and reports whether it did.
func (f *treeFollower) choose(v *replica.View, p znode.Path) bool {
	if !f.mayBeInScope(p) || f.follows(p) || v.Node(p) == nil {
		return false
	}
	has := func(name string) bool { return v.Node(p.Child(name)) != nil }
	if slices.ContainsFunc(f.scope.Marks, has) || p == topLevelOf(p) && f.scope.Choose != nil && f.scope.Choose(has) {
		f.chosen[p] = true
	}
	return f.chosen[p]
}

// follows reports whether p is in one of the followed subtrees.
func (f *treeFollower) follows(p znode.Path) bool {
	if concerned := f.mayBeInScope(p); !concerned || len(f.scope.Roots) > 0 {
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

// steps turns events into calls of the sink. The deletions come first, in their original order. The current state of
// every affected znode that still exists follows, parents before children.
func (f *treeFollower) steps(v *replica.View, events []treeEvent) []treeStep {
	var steps []treeStep
	addPastDepartures := func(of func(znode.Path) bool) {
		for _, d := range departures(v, of) {
			steps = append(steps, treeStep{path: d.Path, departure: &d})
		}
	}
	touched := map[znode.Path]bool{}
	if f.justWalked {
		addPastDepartures(f.follows)
		gone := f.deletedDuringWalk(v, events)
		for _, p := range slices.Backward(slices.Sorted(maps.Keys(gone))) {
			steps = append(steps, treeStep{path: p, zxid: gone[p]})
			touched[p] = true
		}
	}
	unreported := map[znode.Path]bool{} // unknown to the sink, so their deletions are not reported
	candidates := map[znode.Path]bool{} // not followed yet, but may have to be
	for _, e := range events {
		switch {
		case e.departure != nil:
			if !f.justWalked && f.follows(e.path) { // otherwise addPastDepartures covers it
				steps = append(steps, treeStep{path: e.path, departure: e.departure})
			}
			continue
		case !f.follows(e.path):
			if candidates[topLevelOf(e.path)] = true; f.isMark(e.path) {
				candidates[e.path.Parent()] = true
			}
			continue
		}
		if e.typ == znode.EventDeleted && !unreported[e.path] && !f.justWalked {
			steps = append(steps, treeStep{path: e.path, zxid: e.zxid})
		}
		if e.typ == znode.EventCreated || e.typ == znode.EventDeleted {
			unreported[e.path] = true
			touched[e.path.Parent()] = true // its number of children has changed
		}
		touched[e.path] = true
		if e.typ == znode.EventDeleted && f.chosen[e.path] {
			delete(f.chosen, e.path)
			candidates[e.path] = true
		}
	}
	f.justWalked = false
	for _, p := range slices.Sorted(maps.Keys(touched)) {
		if n := v.Node(p); n != nil && f.follows(p) {
			steps = append(steps, treeStep{path: p, node: n})
		}
	}
	for _, top := range slices.Sorted(maps.Keys(candidates)) {
		if !f.choose(v, top) {
			continue
		}
		for p, n := range replica.NewWalk(top).Next(v, v.NodeCount()) {
			steps = append(steps, treeStep{path: p, node: n})
		}
		addPastDepartures(func(p znode.Path) bool { return isAtOrBelow(p, top) })
	}
	return steps
}
