package session

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// ErrUnsure: the replica has no such session, which says nothing while the store
// cannot be asked; or the password is wrong: nobody learns which.
var ErrUnsure = errors.New("session unknown here")

// readOnly is the first byte of the ids that OpenReadOnly makes. Those of Open are smaller.
const readOnly = 0x7f

// OpenReadOnly gives a session for reading only, without the store. A client that names
// its own gets that one back: what it reads, and how long, changes nothing about
// it. One without gets a session that no server keeps or resumes.
//
// ErrExpired means that OpenReadOnly made the session, for another connection; ErrUnsure
// that nothing can be said.
func (m *Manager) OpenReadOnly(id znode.SessionID, password []byte, timeout time.Duration) (Session, error) {
	s := Session{ID: id, Timeout: m.negotiate(timeout)}
	if id == 0 {
		s.ID = readOnly<<56 | znode.SessionID(m.ids.Add(1)&(1<<56-1))
		_, _ = rand.Read(s.Password[:]) // never fails
		return s, nil
	}
	if ReadOnly(id) {
		return Session{}, ErrExpired
	}
	rec, ok := m.record(id)
	if !ok || subtle.ConstantTimeCompare(rec.Password[:], password) != 1 {
		return Session{}, ErrUnsure
	}
	s.Password, s.Timeout = rec.Password, min(s.Timeout, time.Duration(rec.Timeout)*time.Millisecond)
	return s, nil
}

// ReadOnly reports whether OpenReadOnly made the id.
func ReadOnly(id znode.SessionID) bool { return id>>56 == readOnly }
