package replica

import (
	"iter"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

var _ tree.View = (*View)(nil)

// View is the tree as of the last applied record. It implements tree.View. Replica.mu guards all fields of a Replica's
// View.
type View struct {
	// nodes holds every znode. The parent of each, except the root, is there too and lists it as a child.
	nodes map[znode.Path]*node
	sessionData

	// These are derived from nodes, and are updated with each change.
	ephemerals     map[znode.SessionID]*listing // the paths by owner; no listing is empty
	ephemeralCount int                          // the number of paths in ephemerals
	containers     map[znode.Path]struct{}
	ttls           map[znode.Path]struct{}
	quotas         map[znode.Path]*quotaState // by the path of the subtree to which the quota applies
	acls           acls
	size           int64  // the bytes of all paths and data
	digest         uint64 // the sum of the hashes of all znodes

	pages pages

	head record.Head // the head of the last applied record
	// headRev is the ModRevision of record.HeadKey. That key holds head, unless the last records are only in the
	// journal.
	headRev store.Revision
	rev     store.Revision // the highest revision that was applied
}

func newView() *View {
	return &View{
		nodes:       map[znode.Path]*node{},
		ephemerals:  map[znode.SessionID]*listing{},
		containers:  map[znode.Path]struct{}{},
		ttls:        map[znode.Path]struct{}{},
		quotas:      map[znode.Path]*quotaState{},
		sessionData: newSessionData(),
		acls:        acls{known: map[string]*sharedACL{}},
	}
}

// Node returns the znode at p, or nil if there is none. The result is immutable, and stays valid after the View.
func (v *View) Node(p znode.Path) *tree.Node {
	n := v.nodes[p]
	switch {
	case n == nil:
		return nil
	case len(v.quotas) > 0:
		return v.withUsage(p, n.Node)
	}
	return n.Node
}

// Children returns the sorted names of p's children, or nil if p does not exist or has none. The caller owns the slice.
func (v *View) Children(p znode.Path) []string {
	if n := v.nodes[p]; n != nil {
		return listed[string](n.children)
	}
	return nil
}

// AppendChildren appends the sorted names of p's children to dst, encoded as in a getChildren response: a vector of
// strings, which is empty if p does not exist or has no children (zookeeper.jute, GetChildrenResponse).
func (v *View) AppendChildren(dst []byte, p znode.Path) []byte {
	var l *listing
	if n := v.nodes[p]; n != nil {
		l = n.children
	}
	return l.append(dst)
}

// AllChildrenNumber returns the number of p's descendants (DataTree.getAllChildrenNumber).
func (v *View) AllChildrenNumber(p znode.Path) int { return max(int(v.usage(p).Count)-1, 0) }

// Nodes yields all znodes, in no particular order.
func (v *View) Nodes() iter.Seq2[znode.Path, *tree.Node] {
	return func(yield func(znode.Path, *tree.Node) bool) {
		for p, n := range v.nodes {
			if !yield(p, n.Node) {
				return
			}
		}
	}
}

// Session returns a session's record, or nil if there is none. The result is immutable, and stays valid after the View.
func (v *View) Session(id znode.SessionID) *record.Session { return v.sessions[id] }

// Sessions yields all sessions, in no particular order.
func (v *View) Sessions() iter.Seq2[znode.SessionID, *record.Session] { return maps.All(v.sessions) }

// ACLs yields each distinct ACL that a znode has, except the open ACL, in no particular order.
func (v *View) ACLs() iter.Seq[[]znode.ACL] {
	return func(yield func([]znode.ACL) bool) {
		for _, shared := range v.acls.known {
			if !yield(shared.list) {
				return
			}
		}
	}
}

// SessionCount returns the number of sessions.
func (v *View) SessionCount() int { return len(v.sessions) }

// Ephemerals returns the paths of a session's ephemeral znodes, sorted. The caller owns the slice.
func (v *View) Ephemerals(id znode.SessionID) []znode.Path {
	return listed[znode.Path](v.ephemerals[id])
}

// EphemeralOwners returns the sessions that have ephemeral znodes, sorted.
func (v *View) EphemeralOwners() []znode.SessionID { return slices.Sorted(maps.Keys(v.ephemerals)) }

// Containers yields the container znodes, in no particular order.
func (v *View) Containers() iter.Seq2[znode.Path, *tree.Node] { return v.each(v.containers) }

// TTLs yields the znodes with a time to live, in no particular order.
func (v *View) TTLs() iter.Seq2[znode.Path, *tree.Node] { return v.each(v.ttls) }

func (v *View) each(paths map[znode.Path]struct{}) iter.Seq2[znode.Path, *tree.Node] {
	return func(yield func(znode.Path, *tree.Node) bool) {
		for p := range paths {
			if !yield(p, v.nodes[p].Node) {
				return
			}
		}
	}
}

// Arrivals yields who created each tracked ephemeral znode that exists, in no particular order.
func (v *View) Arrivals() iter.Seq2[record.Ephemeral, *record.Arrival] { return maps.All(v.arrivals) }

// Arrival returns who created a tracked ephemeral znode, or nil if that is not recorded.
func (v *View) Arrival(s record.Ephemeral) *record.Arrival { return v.arrivals[s] }

// Departures yields why each tracked ephemeral znode that is gone was deleted, in no particular order.
func (v *View) Departures() iter.Seq2[record.Ephemeral, *record.Departure] {
	return maps.All(v.departures)
}

// Departure returns why a tracked ephemeral znode was deleted, or nil if that is not known.
func (v *View) Departure(s record.Ephemeral) *record.Departure { return v.departures[s] }

// NodeCount returns the number of znodes as ZooKeeper counts them in mntr: the root counts twice, once under its alias
// "".
func (v *View) NodeCount() int { return len(v.nodes) + 1 }

// EphemeralCount returns the number of ephemeral znodes.
func (v *View) EphemeralCount() int { return v.ephemeralCount }

// DataSize returns the total size in bytes of all paths and data (DataTree.cachedApproximateDataSize).
func (v *View) DataSize() int64 { return v.size }

// Zxid returns the last zxid.
func (v *View) Zxid() znode.Zxid { return v.head.Zxid }

// Revision returns the revision of the store that the tree shows.
func (v *View) Revision() store.Revision { return v.rev }

// Head returns the head of the last record, and the ModRevision of record.HeadKey, which holds it.
func (v *View) Head() (record.Head, store.Revision) { return v.head, v.headRev }

// Walk traverses subtrees, parents first and siblings by name. It may span several Views, between which the tree can
// change. It visits the children that a znode had when it was visited and that still exist.
type Walk struct {
	todo []siblings // a stack; no entry is empty
}

// siblings are znodes that have not been visited yet. Their paths are built only when needed, because a View blocks all
// writes and a znode may have a million children.
type siblings struct {
	parent znode.Path
	names  []string
}

// NewWalk returns a Walk over the subtrees at roots, in that order.
func NewWalk(roots ...znode.Path) *Walk {
	w := &Walk{}
	for _, p := range slices.Backward(roots) {
		w.todo = append(w.todo, siblings{p.Parent(), []string{p.Name()}})
	}
	return w
}

// Done reports whether no znode is left.
func (w *Walk) Done() bool { return len(w.todo) == 0 }

// Next yields the next znodes, up to limit of them.
func (w *Walk) Next(v *View, limit int) iter.Seq2[znode.Path, *tree.Node] {
	return func(yield func(znode.Path, *tree.Node) bool) {
		for n := 0; n < limit && !w.Done(); n++ {
			p := w.take()
			node := v.Node(p)
			if node == nil {
				continue
			}
			if names := v.Children(p); len(names) > 0 {
				w.todo = append(w.todo, siblings{p, names})
			}
			if !yield(p, node) {
				return
			}
		}
	}
}

// take returns the next path.
func (w *Walk) take() znode.Path {
	last := len(w.todo) - 1
	s := &w.todo[last]
	p := s.parent.Child(s.names[0])
	if s.names = s.names[1:]; len(s.names) == 0 {
		w.todo = slices.Delete(w.todo, last, last+1)
	}
	return p
}
