package zkserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/znode"
)

// onSession is the replica's hook.
func (s *Server) onSession(id znode.SessionID, rec *record.Session) {
	s.observers.hooks.Try(func() { s.spans.session(id, rec) })
	s.sessions.OnSession(id, rec)
}

// Session is a session of the tree.
type Session struct {
	ID      znode.SessionID
	Timeout time.Duration // the negotiated one
	// Ephemerals are the znodes that it owns, sorted.
	Ephemerals []znode.Path
	// Shim is the ID of the server that keeps it. Only of its own sessions does a
	// server know what follows; of others it is zero.
	Shim string
	// Unreachable are the ports (Config.ProcessPort) at which this server cannot connect to the
	// client's process. A crash of it is noticed by the timeout only.
	Unreachable []string
	// Unseen says why a crash of that process would be noticed by the timeout only, empty if it would be at once.
	Unseen string
	// SilentSince is when that process was heard last, if it should have been heard since. Every server knows it.
	SilentSince time.Time
	// Paused means that the process is silent while its machine answers. MachineLost is when its machine last answered,
	// if it now answers no server. Spared says why Config.UnreachableTimeout does not end the session then. Every
	// server knows all three.
	Paused      bool
	MachineLost time.Time
	Spared      string

	// Heard is when the client was heard last, Silence its longest silence in the
	// minutes before.
	Heard   time.Time
	Silence time.Duration
	Watches int

	// Connected says that there is a connection now, with the client's Address
	// (host:port), since when, how many requests came on it, and how many of them
	// wait for an answer.
	Connected   bool
	Address     string
	Established time.Time
	Requests    int64
	Queued      int
}

// Sessions returns all sessions of the tree, sorted by id.
func (s *Server) Sessions() []Session {
	all := s.storedSessions()
	kept := make(map[znode.SessionID]session.Info, s.sessions.Len())
	s.sessions.Each(func(i session.Info) { kept[i.ID] = i })
	conns := make(map[znode.SessionID]conn.Info, s.hub.Len())
	s.hub.Conns(func(c *conn.Conn) {
		// Two claim a session while it moves from one to the other.
		if i := c.Info(); i.Session != 0 && !conns[i.Session].Established.After(i.Established) {
			conns[i.Session] = i
		}
	})
	watches := s.watches.CountBySession()
	unseen, silent, machines := s.crashes.Undetectable(), s.crashes.Silent(), s.crashes.Machines()
	now := time.Now()
	for i := range all {
		x := &all[i]
		x.Unreachable, x.Unseen, x.SilentSince = unseen[x.ID].Unreachable, unseen[x.ID].Why, silent[x.ID]
		m := machines[x.ID]
		x.Paused, x.MachineLost, x.Spared = m.Paused, m.Lost, m.Spared
		info, ok := kept[x.ID]
		if !ok || x.Shim != s.cfg.ID {
			continue
		}
		x.Heard, x.Silence, x.Watches = now.Add(-info.Heard), info.Silence, watches[x.ID]
		c, ok := conns[x.ID]
		if x.Connected = info.Connected && ok; x.Connected {
			x.Address, x.Established, x.Requests, x.Queued = c.Address, c.Established, c.Received, c.Queued
		}
	}
	return all
}

// sessionBatch is how many sessions are looked at at once: no change is applied in
// the meantime.
const sessionBatch = 512

// storedSessions returns what every server knows of the sessions, sorted by id.
func (s *Server) storedSessions() []Session {
	var all []Session
	s.replica.View(func(v *replica.View) {
		all = make([]Session, 0, v.SessionCount())
		for id, rec := range v.Sessions() {
			all = append(all, Session{ID: id, Timeout: time.Duration(rec.Timeout) * time.Millisecond, Shim: rec.Server})
		}
	})
	slices.SortFunc(all, func(a, b Session) int { return cmp.Compare(a.ID, b.ID) })
	for part := range slices.Chunk(all, sessionBatch) {
		s.replica.View(func(v *replica.View) {
			for i := range part {
				part[i].Ephemerals = v.Ephemerals(part[i].ID)
			}
		})
	}
	return all
}
