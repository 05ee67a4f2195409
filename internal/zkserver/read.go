package zkserver

import (
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

// Read returns the znode at p, which must not be modified, and the sorted names of
// its children; ok is false if there is no such znode. Nobody's permission is
// asked.
func (s *Server) Read(p znode.Path) (n *tree.Node, children []string, ok bool) {
	s.replica.View(func(v *replica.View) {
		if n = v.Node(p); n != nil {
			children, ok = v.Children(p), true
		}
	})
	return n, children, ok
}

// Schemes returns the schemes by which ACLs name who may do what, each with a znode that has it.
func (s *Server) Schemes() map[string]znode.Path {
	found := map[string]znode.Path{}
	s.replica.View(func(v *replica.View) {
		for p, n := range v.Nodes() {
			for _, a := range n.ACL {
				found[a.ID.Scheme] = p
			}
		}
	})
	return found
}

// Watches counts the watches of this server's clients.
type Watches struct {
	// Total is how many there are.
	Total int
	// BySession is how many each session has.
	BySession map[znode.SessionID]int
	// ByPath is how many there are at each path, sorted by path.
	ByPath []PathWatches
}

// PathWatches is the number of watches at a path.
type PathWatches struct {
	Path  znode.Path
	Count int
}

// Watches counts the watches that this server's clients have set: of data and of
// children, each for itself; a persistent one is both.
func (s *Server) Watches() Watches {
	bySession, byPath := s.watches.Counts()
	w := watchesOf(bySession)
	w.ByPath = make([]PathWatches, len(byPath))
	for i, c := range byPath {
		w.ByPath[i] = PathWatches(c)
	}
	return w
}

// WatchTotals is Watches without ByPath. Its cost grows with the connections, and not with the watches.
func (s *Server) WatchTotals() Watches { return watchesOf(s.watches.CountBySession()) }

// ListWatches is watch.Manager.List for the clients of this server.
func (s *Server) ListWatches(sessions []znode.SessionID, path znode.Path) []watch.Watch {
	return s.watches.List(sessions, path)
}

func watchesOf(bySession map[znode.SessionID]int) Watches {
	w := Watches{BySession: bySession}
	for _, n := range bySession {
		w.Total += n
	}
	return w
}
