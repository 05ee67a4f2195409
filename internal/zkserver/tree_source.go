package zkserver

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// TreeSink is told a tree and its changes by Server.FollowTree.
type TreeSink interface {
	// Reset says that what was told before is void. The whole tree follows,
	// parents before children, up to Ready.
	Reset()
	// Put says that a znode exists and what it holds; it is told again when its
	// data, its ACL or the number of its children change. n is never modified, and must not
	// be.
	Put(path znode.Path, n *tree.Node)
	// Delete says that a znode is gone since the transaction zxid, children before
	// parents. Between Reset and Ready, it may name a znode that the sink never
	// got, or one that a later Put restores.
	Delete(path znode.Path, zxid znode.Zxid)
	// Departed says why a znode that Config.Noted chose is gone: before the Delete
	// if it is known by then, else after it. Those of the past that are still known
	// come between Reset and Ready, in the order of Left, and where a znode is
	// chosen later, behind its Puts. The same may be told again.
	Departed(d Departure)
	// Ready says that what was told is the state after the transaction zxid, seen
	// at the time at.
	Ready(zxid znode.Zxid, at time.Time)
}

// TreeScope says what of the tree is followed.
type TreeScope struct {
	// Roots, none of them below another, are followed with all that is below them,
	// also when they come to exist later.
	Roots []znode.Path
	// Choose is asked where Roots is empty: whether a child of / but /zookeeper is
	// followed with all that is below it, by the names of its children. It is asked
	// again whenever they change, until it says yes; then the znode is followed
	// until it is deleted. Choose must be short: the tree stands still meanwhile.
	Choose func(has func(name string) bool) bool
	// Marks are names by which deeper znodes are chosen where Roots is empty: a znode that has a child of such a name
	// is followed in the same way, unless a znode above it is.
	Marks []string
}

const (
	// treeQueue is how many events a follower may lag behind; one that lags
	// further is told the whole tree again.
	treeQueue = 4096
	// treeChanged is how many znodes may have new data beyond that. Without it, a steady stream of writes would
	// overflow the queue while the tree is told, and so have it told again without end.
	treeChanged = 1 << 15
	// treeBatch is how many znodes are looked at at once: no change is applied in
	// the meantime.
	treeBatch = 512
)

// FollowTree tells sink the tree of this server's replica within scope, and then
// its changes, until ctx ends, whose error it returns, or the server closes. It
// calls sink from this goroutine. What happens to a znode between two Readys may
// be told as one change: the sink gets all states only if it is fast enough,
// and the last one always. A slow sink delays nobody.
func (s *Server) FollowTree(ctx context.Context, scope TreeScope, sink TreeSink) error {
	for _, r := range scope.Roots {
		if err := r.Validate(); err != nil {
			return err
		}
	}
	f := &treeFollower{scope: scope, wake: make(chan struct{}, 1)}
	s.replica.View(func(*replica.View) { s.followers.add(f) })
	defer s.replica.View(func(*replica.View) { s.followers.remove(f) })
	for {
		sink.Reset()
		s.replica.View(func(*replica.View) { f.reset() })
		if err := s.tellTree(ctx, f, sink); err != nil {
			return err
		}
		for s.tellChanges(f, sink) {
			select {
			case <-f.wake:
			case <-ctx.Done():
				return ctx.Err()
			case <-s.ctx.Done():
				return serving.ErrClosed
			}
		}
	}
}

// tellTree tells all that there is. Changes meanwhile are in the follower's
// queue.
func (s *Server) tellTree(ctx context.Context, f *treeFollower, sink TreeSink) error {
	walk := replica.NewWalk(f.roots(s.replica)...)
	var found []treeStep
	for !walk.Done() {
		found = found[:0]
		s.replica.View(func(v *replica.View) {
			for p, n := range walk.Next(v, treeBatch) {
				found = append(found, treeStep{path: p, node: n})
			}
		})
		for _, p := range found {
			sink.Put(p.path, p.node)
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case s.ctx.Err() != nil:
			return serving.ErrClosed
		}
	}
	return nil
}

// tellChanges tells what has happened, false if the whole tree must be told.
func (s *Server) tellChanges(f *treeFollower, sink TreeSink) bool {
	var steps []treeStep
	var zxid znode.Zxid
	whole, first := false, f.justWalked
	s.replica.View(func(v *replica.View) {
		events, over := f.takeEvents()
		if whole = over; !whole {
			steps, zxid = f.steps(v, events), v.Zxid()
		}
	})
	if whole {
		return false
	}
	for _, step := range steps {
		switch {
		case step.departure != nil:
			sink.Departed(s.Corrected(*step.departure))
		case step.node == nil:
			sink.Delete(step.path, step.zxid)
		default:
			sink.Put(step.path, step.node)
		}
	}
	if first || len(steps) > 0 {
		sink.Ready(zxid, time.Now())
	}
	return true
}

// onEvent is called under the replica's lock.
func (s *Server) onEvent(typ znode.EventType, path znode.Path, zxid znode.Zxid, acl, parentACL []znode.ACL) {
	s.watches.Fire(typ, path, zxid, acl, parentACL)
	s.tellFollowers(treeEvent{typ: typ, path: path, zxid: zxid})
}

// onACL is called under the replica's lock. To a follower, a new ACL is like new data.
func (s *Server) onACL(path znode.Path) {
	s.tellFollowers(treeEvent{typ: znode.EventDataChanged, path: path})
}

// tellFollowers queues an event for the followers of the tree. If that fails, they get the whole tree again.
func (s *Server) tellFollowers(e treeEvent) {
	told := s.observers.hooks.Try(func() { s.followers.event(e) })
	if !told {
		s.followers.retell()
	}
}

// treeFollowers are those who follow the tree. The zero value has none. Who changes the list holds the
// replica's read lock, and who reads it, as its hooks do, the write lock.
type treeFollowers struct {
	mu  sync.Mutex // of those who change the list
	all []*treeFollower
}

func (t *treeFollowers) add(f *treeFollower) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all = append(t.all, f)
}

func (t *treeFollowers) remove(f *treeFollower) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all = slices.DeleteFunc(t.all, func(other *treeFollower) bool { return other == f })
}

// retell has all be told the whole tree again. It needs no lock of the replica.
func (t *treeFollowers) retell() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range t.all {
		f.requestFullTree()
	}
}

// repeat reports a departure again. It needs no lock of the replica.
func (t *treeFollowers) repeat(d *Departure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range t.all {
		f.enqueue(treeEvent{path: d.Path, departure: d})
	}
}

func (t *treeFollowers) event(e treeEvent) {
	for _, f := range t.all {
		f.event(e)
	}
}
