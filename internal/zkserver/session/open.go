package session

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file opens sessions, and moves them to this server when their clients resume them.

// maxOpenAttempts is how many ids Open tries before it gives up because all are in use.
const maxOpenAttempts = 8

// Open creates a session with the requested timeout, clamped to Min and Max. Its errors come from the store
// and the Committer.
func (m *Manager) Open(ctx context.Context, timeout time.Duration) (Session, error) {
	return m.open(ctx, timeout, false)
}

// OpenInProcess is like Open, for a client in this process. Such a client dies with the server, so its
// session ends one timeout after the server's last lease renewal. Being heard by this server therefore does
// not guarantee the client a full timeout, because the store may become unreachable. Prolong gives that
// guarantee.
func (m *Manager) OpenInProcess(ctx context.Context, timeout time.Duration) (Session, error) {
	return m.open(ctx, timeout, true)
}

func (m *Manager) open(ctx context.Context, timeout time.Duration, inProcess bool) (Session, error) {
	s, registration, began := Session{Timeout: m.negotiate(timeout)}, m.Registration(), m.now()
	_, _ = rand.Read(s.Password[:]) // never fails
	if p := m.o.Replica.Provenance(); p.BootstrapZxid != 0 {
		copy(s.Password[:], p.Tag[:])
	}
	for range maxOpenAttempts {
		s.ID = znode.SessionID(m.ids.Add(1))
		if m.o.Replica.CanReturn() {
			s.Password = proto.Password(s.ID)
		}
		op := tree.OpenSession{ID: s.ID, Session: record.Session{
			Timeout: int32(s.Timeout.Milliseconds()), Password: s.Password, Server: m.o.Server, Epoch: s.Epoch,
			InProcess: inProcess,
		}}
		err := m.o.Committer.DoWithCallback(ctx, m.request(Session{}, op), func(out commit.Outcome) {
			if out.Failure() == nil {
				m.add(s, registration)
			}
		}).Failure()
		switch {
		case err == nil:
			m.opened.Add(1)
			if !inProcess { // that client's process may exit as soon as the close is answered
				m.markShort(s.ID, began)
			}
			return s, nil
		case !errors.Is(err, tree.ErrSessionExists):
			return Session{}, fmt.Errorf("open a session: %w", err)
		}
	}
	return Session{}, tree.ErrSessionExists
}

// Resume hands the session to a new connection, which may request a different timeout. from is the client's
// address, for record.Arrival.
//
// ErrExpired is final; with any other error the session may live on.
func (m *Manager) Resume(
	ctx context.Context, id znode.SessionID, password []byte, timeout time.Duration, from string,
) (Session, error) {
	rec, err := m.authenticate(ctx, id, password)
	if err != nil {
		return Session{}, err
	}
	m.Touch(id)
	s := Session{ID: id, Password: rec.Password, Timeout: m.negotiate(timeout), Epoch: rec.Epoch}
	if m.ownsExactly(s) && !m.o.Committer.Blocked(id) {
		// This path writes nothing, so only catching up reveals that the session has moved or ended. If it
		// has moved, its new owner would not hear the client here.
		if err := m.catchUp(ctx); err != nil {
			return Session{}, err
		}
		if now, ok := m.record(id); ok && now == rec && m.ownsExactly(s) {
			m.Touch(id) // the client has been waiting
			return s, nil
		}
	}
	if err := m.awaitShortClose(ctx, id); err != nil {
		return Session{}, err
	}
	return m.move(ctx, s, from)
}

// authenticate returns the record of a session. The error is ErrExpired if there is none with that password.
func (m *Manager) authenticate(ctx context.Context, id znode.SessionID, password []byte) (record.Session, error) {
	rec, err := m.find(ctx, id)
	if err == nil && subtle.ConstantTimeCompare(rec.Password[:], password) != 1 {
		return record.Session{}, ErrExpired
	}
	return rec, err
}

// find returns the session's record. If the replica lacks it, find catches up and looks again.
func (m *Manager) find(ctx context.Context, id znode.SessionID) (record.Session, error) {
	if rec, ok := m.record(id); ok {
		return rec, nil
	}
	if err := m.catchUp(ctx); err != nil {
		return record.Session{}, err
	}
	if rec, ok := m.record(id); ok {
		return rec, nil
	}
	return record.Session{}, ErrExpired
}

// catchUp waits until the replica shows everything that was committed before the call.
func (m *Manager) catchUp(ctx context.Context) error {
	ctx, cancel := m.withStoreTimeout(ctx)
	defer cancel()
	return replica.Retry(ctx, func() error { return m.o.Replica.CatchUp(ctx, m.o.Store) })
}

// record returns the record of a session that is not over.
func (m *Manager) record(id znode.SessionID) (rec record.Session, ok bool) {
	m.o.Replica.View(func(v *replica.View) {
		if s := v.Session(id); s != nil && !s.Ending() {
			rec, ok = *s, true
		}
	})
	return rec, ok
}

// ownsExactly reports whether this server owns the session exactly as s describes it, and no server is about to end it.
// Another server may be about to end it if this one is considered dead, or has been since it got the session.
func (m *Manager) ownsExactly(s Session) bool {
	if m.Alive() != nil { // checked first, because Registration rises before Leased advances
		return false
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	o := m.owned[s.ID]
	return o != nil && o.Session == s && !o.ending && !o.closing && o.registration == m.Registration()
}

// move makes this server the session's owner, at the next epoch.
func (m *Manager) move(ctx context.Context, s Session, from string) (Session, error) {
	op := tree.MoveSession{ID: s.ID, Shim: m.o.Server, Timeout: int32(s.Timeout.Milliseconds())}
	request, registration := m.request(Session{}, op), m.Registration()
	request.From = from
	out := m.o.Committer.DoWithCallback(ctx, request, func(out commit.Outcome) {
		if out.Failure() == nil {
			moved := s
			moved.Epoch = out.Result.Epoch
			m.add(moved, registration)
		}
	})
	switch err := out.Failure(); {
	case errors.Is(err, tree.ErrSessionExpired):
		return Session{}, ErrExpired
	case err != nil:
		return Session{}, fmt.Errorf("resume a session: %w", err)
	}
	s.Epoch = out.Result.Epoch
	return s, m.checkStillOwned(s)
}

// Reclaim moves s to its next epoch, which it returns, and leaves its connection open. That voids any decision to end
// the session that another server has made while it considered this one dead. Reclaim fails if the session has moved
// or ended. from is as in Resume.
func (m *Manager) Reclaim(ctx context.Context, s Session, from string) (epoch int64, err error) {
	registration := m.Registration()
	request := m.request(s, tree.MoveSession{ID: s.ID, Shim: m.o.Server, Timeout: int32(s.Timeout.Milliseconds())})
	request.From = from
	out := m.o.Committer.DoWithCallback(ctx, request, func(out commit.Outcome) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if o := m.owned[s.ID]; out.Failure() == nil && o != nil && o.Epoch == s.Epoch {
			o.Epoch, o.registration, o.ending = out.Result.Epoch, registration, false
			o.lastHeard.Store(int64(m.now()))
		}
	})
	if err := out.Failure(); err != nil {
		return 0, err
	}
	s.Epoch++
	return s.Epoch, m.checkStillOwned(s)
}

// checkStillOwned returns an error if this server has already lost a session that it has just taken over. OnSession
// may have seen that change before add was called, because a reloaded replica shows later changes first.
func (m *Manager) checkStillOwned(s Session) error {
	var now *record.Session
	m.o.Replica.View(func(v *replica.View) { now = v.Session(s.ID) })
	m.OnSession(s.ID, now)
	return m.whyLost(now, s.Epoch)
}

func (m *Manager) negotiate(timeout time.Duration) time.Duration {
	return max(min(timeout, m.o.Max), m.o.Min).Truncate(time.Millisecond)
}

// firstID returns the id that precedes the first session's. It consists of a random byte, 40 bits of
// milliseconds, and a 16-bit counter. The counter starts at a random value in the lower half of its range,
// because two processes that have the same byte and start in the same millisecond must not use each other's
// ids, even at different times. Ids are positive and increase. The byte is never readOnly.
func firstID() int64 {
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	r := binary.BigEndian.Uint64(random[:])
	serverByte, start := int64(r>>16%0x7e)+1, int64(r&0x7fff)
	return serverByte<<56 | time.Now().UnixMilli()&(1<<40-1)<<16 | start
}
