package zkserver

import (
	"context"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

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
