package zkserver

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file gives the program that embeds a server direct access to its tree, its watches and its components.

// Store returns the store that holds the tree. Its calls are measured, and it refuses writes once the server has
// retired, for example because a later version has converted the tree.
func (s *Server) Store() store.Store { return s.store }

// Replica returns the tree in memory.
func (s *Server) Replica() *replica.Replica { return s.replica }

// Words returns the handler of the four-letter words.
func (s *Server) Words() *admin.Words { return s.words }

// Log returns the server's log.
func (s *Server) Log() *zerolog.Logger { return &s.log }

// Noted returns Config.Noted, which may be nil.
func (s *Server) Noted() func(znode.Path) bool { return s.cfg.Noted }

// Lost returns an error if the store has lost data that the replica still has.
func (s *Server) Lost() error { return s.loss.err.get() }

// HistoryProblem returns why the history cannot be written now, or nil.
func (s *Server) HistoryProblem() error { return s.history.Problem() }

// Withhold disconnects and refuses clients for the given reason, until it is called with nil.
func (s *Server) Withhold(why error) { s.state.withheld.set(why) }

// StepAside asks the clients to move to faster servers, until it is called with nil.
func (s *Server) StepAside(why error) { s.state.aside.set(why) }

// Aside returns the reason that was last passed to StepAside.
func (s *Server) Aside() error { return s.state.aside.get() }

// FollowEtcd gives the server functions that return how long its embedded etcd needs for a flush, and for a round trip
// to a majority.
func (s *Server) FollowEtcd(flush, distance func() time.Duration) {
	s.committer.FollowEtcd(flush, distance)
}

// Read returns the znode at p, which must not be modified, and the sorted names of its children. ok is false if there
// is no such znode. ACLs are not checked.
func (s *Server) Read(p znode.Path) (n *tree.Node, children []string, ok bool) {
	s.replica.View(func(v *replica.View) {
		if n = v.Node(p); n != nil {
			children, ok = v.Children(p), true
		}
	})
	return n, children, ok
}

// Schemes returns the schemes that the tree's ACLs use, each with the path of one znode that uses it.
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
	// Total is the number of watches.
	Total int
	// BySession is the number of watches of each session.
	BySession map[znode.SessionID]int
	// ByPath is the number of watches at each path, sorted by path.
	ByPath []PathWatches
}

// PathWatches is the number of watches at a path.
type PathWatches struct {
	Path  znode.Path
	Count int
}

// Watches counts the watches that this server's clients have set. Data watches and child watches count separately, and
// a persistent watch counts as both.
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

// EachWatch is watch.Manager.Each for the clients of this server.
func (s *Server) EachWatch(sessions []znode.SessionID, path znode.Path, found func(watch.Watch)) {
	s.watches.Each(sessions, path, found)
}

func watchesOf(bySession map[znode.SessionID]int) Watches {
	w := Watches{BySession: bySession}
	for _, n := range bySession {
		w.Total += n
	}
	return w
}

// Load describes how busy a server is.
type Load struct {
	Connections int
	// Lag is how long the tree in memory took to catch up with the store, when last measured.
	Lag time.Duration
}

// Load returns this server's load. It is cheap to call.
func (s *Server) Load() Load {
	return Load{Connections: s.hub.Len(), Lag: time.Duration(s.probes.lag.Load())}
}

// Notes lets the programs that run the servers of a store exchange notes, outside the tree. Each server has
// at most one note per topic. A topic is a word without a slash. Clients never see notes.
type Notes struct{ s *Server }

// Notes returns this server's access to the notes.
func (s *Server) Notes() Notes { return Notes{s} }

// ID returns the server's Config.ID.
func (n Notes) ID() string { return n.s.cfg.ID }

// Peers returns the notes of all other live servers on a topic, by server id. The value is nil for a server
// without a note.
func (n Notes) Peers(topic string) map[string][]byte {
	all := map[string][]byte{}
	for id := range n.s.replica.Servers() {
		if id != n.ID() {
			all[id], _ = notes.Shared(topic).Get(n.s.notes, id)
		}
	}
	return all
}

// Posted reports whether the server has a note on a topic.
func (n Notes) Posted(topic string) bool { return notes.Shared(topic).Names(n.s.notes)[n.ID()] }

// Post replaces the server's note on a topic, and removes those of servers that are gone.
func (n Notes) Post(ctx context.Context, topic string, note []byte) error {
	on, live := notes.Shared(topic), n.s.replica.Servers()
	ops := []store.Op{on.Put(n.ID(), note)}
	for id := range on.All(n.s.notes) {
		if _, lives := live[id]; !lives && id != n.ID() {
			ops = append(ops, on.Delete(id))
		}
	}
	_, err := n.s.store.Commit(ctx, store.Txn{Ops: ops[:min(len(ops), n.s.store.Limits().Ops)]})
	return err
}

// Origins returns the host:port from which each owner of a noted ephemeral znode (Config.Noted) last
// connected. Unlike Session.Address, this is known on every server.
func (s *Server) Origins() map[znode.SessionID]string {
	origins := map[znode.SessionID]string{}
	s.replica.View(func(v *replica.View) {
		for ephemeral, arrival := range v.Arrivals() {
			origins[ephemeral.Session] = arrival.Address
		}
	})
	return origins
}
