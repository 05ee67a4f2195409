package session

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// grace limits how far stalls of the store extend one silence of a client. A slow store stalls all the time.
type grace struct {
	heard int64 // identifies the silence
	used  time.Duration
	final bool // it was excused while the server stood aside
}

// currentGrace returns the grace of the session's current silence. The caller holds Manager.mu.
func (o *owned) currentGrace() *grace {
	if heard := o.heard.Load(); heard != o.grace.heard {
		o.grace = grace{heard: heard}
	}
	return &o.grace
}

// extend returns how much of a gap in the service does not count against a session. Together, short gaps extend it
// by its timeout, or by the limit of silence if that is more. A longer gap is an outage, and never counts.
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
func (m *Manager) storeAnswers() bool { return time.Since(m.answered) <= m.storeTimeout() }

// storeAnswered records that clients could be served at the given time, and reports whether that time is
// recent. A long gap since the previous call extends the sessions, because their clients could not
// be heard or answered.
func (m *Manager) storeAnswered(at time.Time) (recent bool) {
	m.mu.Lock()
	silence, sessions := max(at.Sub(m.answered), 0), len(m.owned)
	m.answered = m.answered.Add(silence)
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
			log = log.Sample(&m.stalls)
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
	return m.unserved + time.Since(m.answered)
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

// StandAside says whether a faster majority serves. Call it several times a second, from one goroutine at a time.
//
// When that begins, the sessions get a full timeout. Each is then disconnected once: a client that comes back has no
// better server, and stays.
func (m *Manager) StandAside(aside bool) {
	was := m.aside.Swap(aside)
	switch {
	case aside && !was:
		m.Refresh()
	case was && !aside:
		m.asked.Clear()
	}
	if !aside {
		return
	}
	for _, c := range m.askToLeave() {
		c.Kick(errAskedToLeave)
	}
}

// StandsAside returns what StandAside was last told.
func (m *Manager) StandsAside() bool { return m.aside.Load() }

// askToLeave returns the connections to close now, and gives their clients a full timeout to move. It spares a new
// connection for as long as a request may take, because many clients do not repeat their first request.
func (m *Manager) askToLeave() (conns []Conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	for id, o := range m.owned {
		_, asked := m.asked.Load(id)
		if asked || o.conn == nil || now-o.bound < m.o.StoreTimeout {
			continue
		}
		m.asked.Store(id, nil)
		o.excused = now
		conns = append(conns, o.conn)
	}
	return conns
}

// excuse stops counting a session's silence up to the given time, if it is excusable. The caller holds m.mu.
func (m *Manager) excuse(o *owned, until time.Duration) {
	if m.excusable(o) {
		g := o.currentGrace()
		o.excused, g.final = until, g.final || m.aside.Load()
	}
}

// excusable reports whether a stall may extend a session. A server that stands aside stalls all the time, so it
// excuses each silence only once. That once covers a stall of the whole quorum. The caller holds m.mu.
func (m *Manager) excusable(o *owned) bool {
	return !m.aside.Load() || !o.grace.final || o.grace.heard != o.heard.Load()
}
