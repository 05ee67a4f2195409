package session

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file decides which part of a client's silence counts against its session. Time in which the store did not answer
// is excused, because the client could not have been served. A server that has stepped aside excuses less, and asks its
// clients to move.

// grace limits how far stalls of the store can extend one silence of a client. Without a limit, a session would never
// expire on a slow store, which stalls all the time.
type grace struct {
	lastHeard         int64         // the session's lastHeard when this silence began
	used              time.Duration // by how much short gaps have extended it
	excusedWhileAside bool          // it was excused while the server had stepped aside
}

// currentGrace returns the grace of the session's current silence. The caller holds Manager.mu.
func (o *ownedSession) currentGrace() *grace {
	if heard := o.lastHeard.Load(); heard != o.grace.lastHeard {
		o.grace = grace{lastHeard: heard}
	}
	return &o.grace
}

// extend returns how much of a gap in the service does not count against a session. All short gaps together extend it
// by at most its timeout, or by timeouts.Silence if that is more. A longer gap is an outage, and is excused in full.
func (g *grace) extend(gap, timeout time.Duration) time.Duration {
	if gap < timeouts.Silence {
		gap = min(gap, max(timeout, timeouts.Silence)-g.used)
		g.used += gap
	}
	return gap
}

// storeTimeout returns how long the store may be silent before sessions stop aging. A live client was last
// heard from at most a third of its timeout before the silence began, so its session becomes due two thirds
// of the timeout later at the earliest. The renewal interval (a sixth) plus this limit (a third) is less than
// that, so the silence is noticed in time.
func (m *Manager) storeTimeout() time.Duration { return min(m.o.Min/3, 4*maxTick) }

// storeAnswers reports whether the store has answered recently. The caller holds m.mu.
func (m *Manager) storeAnswers() bool { return time.Since(m.storeAnsweredAt) <= m.storeTimeout() }

// storeAnswered records that clients could be served at the given time, and reports whether that time is
// recent. A long gap since the previous call extends the sessions, because their clients could not
// be heard or answered.
func (m *Manager) storeAnswered(at time.Time) (recent bool) {
	m.mu.Lock()
	silence, sessions := max(at.Sub(m.storeAnsweredAt), 0), len(m.owned)
	m.storeAnsweredAt = m.storeAnsweredAt.Add(silence)
	long := silence > m.storeTimeout()
	if long {
		m.unserved += silence
		for _, o := range m.owned {
			m.excuse(o, min(o.silentSince()+o.currentGrace().extend(silence, o.Timeout), m.now()))
		}
		for _, o := range m.orphans {
			o.since = o.since.Add(o.grace.extend(silence, o.timeout))
		}
	}
	if recent = m.storeAnswers(); long || recent && m.paused {
		m.wakeExpiry()
	}
	m.mu.Unlock()
	if long {
		log := m.o.Log
		if silence < timeouts.Silence { // a slow store stalls all the time
			log = log.Sample(&m.stallSampler)
		}
		log.Warn().Dur("silence", silence.Round(time.Millisecond)).Int("sessions", sessions).
			Msg("no client could be served for a while: sessions are extended by that time")
	}
	return recent
}

// Unserved returns the total time since New in which no client could be served, and by which sessions are extended.
func (m *Manager) Unserved() time.Duration {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.storeAnswers() {
		return m.unserved
	}
	return m.unserved + time.Since(m.storeAnsweredAt)
}

// Refresh restarts the timeouts of all sessions. Call it when clients are admitted again after they were
// refused. A leader election has the same effect in ZooKeeper.
func (m *Manager) Refresh() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.owned {
		m.excuse(o, m.now())
	}
	m.wakeExpiry()
}

var errAskedToLeave = errors.New("session: the client is asked to move to a faster server")

// SetSteppedAside sets whether this server has stepped aside, because a faster majority is serving. Call it several
// times a second, from one goroutine at a time.
//
// When the server steps aside, its sessions get a full timeout. Each is then disconnected once: a client that comes
// back has no better server, and stays.
func (m *Manager) SetSteppedAside(aside bool) {
	was := m.aside.Swap(aside)
	switch {
	case aside && !was:
		m.Refresh()
	case was && !aside:
		m.askedToLeave.Clear()
	}
	if !aside {
		return
	}
	for _, c := range m.askToLeave() {
		c.Kick(errAskedToLeave)
	}
}

// SteppedAside returns the value that was last passed to SetSteppedAside.
func (m *Manager) SteppedAside() bool { return m.aside.Load() }

// askToLeave returns the connections to close now, and gives their clients a full timeout to move. It spares a new
// connection for as long as a request may take, because many clients do not repeat their first request.
func (m *Manager) askToLeave() (conns []Conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	for id, o := range m.owned {
		_, asked := m.askedToLeave.Load(id)
		if asked || o.conn == nil || now-o.boundAt < m.o.StoreTimeout {
			continue
		}
		m.askedToLeave.Store(id, nil)
		o.excusedUntil = now
		conns = append(conns, o.conn)
	}
	return conns
}

// excuse stops counting a session's silence up to the given time, if it is excusable. The caller holds m.mu.
func (m *Manager) excuse(o *ownedSession, until time.Duration) {
	if m.excusable(o) {
		g := o.currentGrace()
		o.excusedUntil, g.excusedWhileAside = until, g.excusedWhileAside || m.aside.Load()
	}
}

// excusable reports whether a stall may extend a session. A server that has stepped aside stalls all the time, so it
// excuses each silence only once. That is enough to cover a stall of the whole quorum. The caller holds m.mu.
func (m *Manager) excusable(o *ownedSession) bool {
	return !m.aside.Load() || !o.grace.excusedWhileAside || o.grace.lastHeard != o.lastHeard.Load()
}
