package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file plans the operations on sessions. Each move raises a session's epoch by one, and requests that carry
// another epoch fail. A session's ephemeral znodes are deleted no later than its record.

// checkSession returns an error if the session has ended, or has another epoch than the current request. For
// clients, a session that is ending has ended.
func (p *plan) checkSession(id znode.SessionID) error {
	s := p.Batch.Session(id)
	switch {
	case s == nil, s.Ending() && !p.Internal:
		return ErrSessionExpired
	case s.Epoch != p.Epoch:
		return ErrSessionMoved
	}
	return nil
}

func (p *plan) openSession(o OpenSession) error {
	if p.Batch.Session(o.ID) != nil {
		return ErrSessionExists
	}
	p.setSession(o.ID, &o.Session)
	return nil
}

func (p *plan) setSession(id znode.SessionID, s *record.Session) {
	p.sessions.set(id, s)
	p.change(record.Change{Kind: record.SessionSet, ID: id, Session: s})
}

func (p *plan) moveSession(m MoveSession) error {
	s := p.Batch.Session(m.ID)
	if s == nil || s.Ending() {
		return ErrSessionExpired
	}
	if p.Request.Session == m.ID && s.Epoch != p.Epoch {
		return ErrSessionMoved
	}
	moved := *s
	moved.Server, moved.Timeout = m.Shim, m.Timeout
	moved.Epoch++
	p.setSession(m.ID, &moved)
	if !moved.Ending() {
		p.renewArrivals(m.ID, &moved)
	}
	return nil
}

func (p *plan) closeSession(c CloseSession) error {
	if !p.Internal && c.ID != p.Request.Session {
		return ErrBadArguments
	}
	if err := p.checkSession(c.ID); err != nil {
		return err
	}
	for _, path := range p.Ephemerals(c.ID) {
		p.remove(path, p.Node(path), p.Node(path.Parent()))
	}
	p.sessions.set(c.ID, nil)
	p.change(record.Change{Kind: record.SessionEnded, ID: c.ID})
	return nil
}

func (p *plan) deleteEphemerals(d DeleteEphemerals) error {
	if err := p.checkSession(d.End.ID); err != nil {
		return err
	}
	p.Op = d.End // recordDeparture takes the cause from it
	paths := p.Ephemerals(d.End.ID)
	for _, path := range paths[:min(d.Most, len(paths))] {
		p.remove(path, p.Node(path), p.Node(path.Parent()))
	}
	return nil
}
