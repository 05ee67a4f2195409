package session

import (
	"errors"
	"time"
)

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
