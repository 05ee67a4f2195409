package session

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/internal/shim/commit"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// nonWriterDelay is how long a server leaves the sessions of a dead one to the server that writes.
const nonWriterDelay = 2 * time.Second

// orphan is a session that no server keeps, as it was left: if its client comes back it gets
// another epoch.
type orphan struct {
	epoch  int64
	since  time.Time // when its client was heard last, as far as is known
	ending bool      // its end is under way
}

// endOrphans ends the sessions that no server keeps, a timeout after that was first seen: of
// servers that are dead, and of this one's former lives. Nobody has heard their clients since.
// Every server does so; the session's epoch sees to it that it is done once, and not at all where
// the client has come back.
func (m *Manager) endOrphans() {
	now := time.Now()
	alive := m.o.Replica.Servers()
	writes := m.writes(alive)
	var due []func()
	m.o.Replica.View(func(v *replica.View) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.o.Replica.Source() != nil { // the ZooKeeper hears their clients
			clear(m.orphans)
			return
		}
		before := m.orphans
		m.orphans = map[znode.SessionID]*orphan{}
		for id, s := range v.Sessions() {
			if _, there := alive[s.Server]; there && s.Server != m.o.Server || m.owned[id] != nil {
				continue
			}
			o := before[id]
			if o == nil || o.epoch != s.Epoch {
				o = &orphan{epoch: s.Epoch, since: m.silentSince(s, now)}
			}
			m.orphans[id] = o
			if now.Sub(o.since) >= m.orphanTimeout(s, writes) && !o.ending {
				o.ending = true
				due = append(due, func() { m.endOrphan(Session{ID: id, Epoch: s.Epoch}, o) })
			}
		}
		m.servers = alive
	})
	if len(due) > 0 {
		m.running.Go(func() { // no sign of life waits for it
			for _, end := range due {
				end()
			}
		})
	}
}

// writes reports whether this server writes, or nobody does that lives.
func (m *Manager) writes(alive map[string]string) bool {
	head, me := m.o.Committer.Head()
	for _, value := range alive {
		if parseAnnouncement(value).writer == head.Writer.ID {
			return me
		}
	}
	return true
}

// silentSince returns since when nobody has heard the client of a session that no server keeps
// now. One in a server's process has died with that, whose lease has ended since. m.mu is held.
func (m *Manager) silentSince(s *record.Session, now time.Time) time.Time {
	if s.InProcess && s.Server != m.o.Server {
		return now.Add(-parseAnnouncement(m.servers[s.Server]).ttl)
	}
	return now
}

// orphanTimeout returns how long a session that nobody keeps lives.
func (m *Manager) orphanTimeout(s *record.Session, writes bool) time.Duration {
	timeout := time.Duration(s.Timeout) * time.Millisecond
	if !writes && s.Server != m.o.Server {
		timeout += nonWriterDelay
	}
	return timeout
}

func (m *Manager) endOrphan(s Session, o *orphan) {
	m.end(s, tree.CloseSession{ID: s.ID, Expired: true, Orphaned: true}, func(out commit.Outcome) {
		if out.Failure() == nil {
			m.o.Log.Warn().Str("session", s.ID.Hex()).Msg("session ends: its server is gone, and its client did not come back")
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		o.ending = false
	})
}

// deleteSomeEphemerals deletes ephemeral znodes of a session that had too many, until end can take
// the others with it.
func (m *Manager) deleteSomeEphemerals(s Session, end tree.CloseSession) {
	m.mu.RLock()
	most, crowded := m.tooMany[s.ID]
	m.mu.RUnlock()
	for atOnce := most; crowded && atOnce > 0 && m.ctx.Err() == nil; {
		var left int
		m.o.Replica.View(func(v *replica.View) { left = len(v.Ephemerals(s.ID)) })
		if left <= most {
			return
		}
		out := m.o.Committer.Do(m.ctx, m.request(s, tree.DeleteEphemerals{End: end, Most: min(atOnce, left-most)}))
		switch {
		case out.Err != nil:
			return
		case out.Result.Err != nil:
			atOnce /= 2
		}
	}
}

// request is one of this server's, for a session if s is one.
func (m *Manager) request(s Session, op tree.Op) tree.Request {
	return tree.Request{Internal: true, Session: s.ID, Epoch: s.Epoch, Now: time.Now().UnixMilli(), Op: op}
}

// maxLeft is how many ephemeral znodes a session that has too many keeps for its end, at first.
const maxLeft = 1 << 14

// setTooMany notes whether a session had too many ephemeral znodes to end at once. Then it ends
// soon.
func (m *Manager) setTooMany(id znode.SessionID, is bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !is {
		delete(m.tooMany, id)
		return
	}
	m.tooMany[id] = max(cmp.Or(m.tooMany[id], maxLeft)/2, 1)
	if o := m.owned[id]; o != nil {
		o.closing = false
		o.again, o.excused = 0, m.now()-o.Timeout
		o.heard.Store(int64(o.excused))
		m.wakeExpiry()
	}
}
