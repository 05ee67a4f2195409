package session

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// EndCrashed expires a session early because its client's process died at the given time. The session may
// belong to this server, or to a server that is considered dead. EndCrashed does nothing if this server has
// heard from the client since then, or if the session's epoch has changed.
func (m *Manager) EndCrashed(id znode.SessionID, epoch int64, died time.Time) {
	rec, there := m.record(id)
	if !there || rec.Epoch != epoch {
		return
	}
	s := Session{ID: id, Epoch: epoch}
	m.mu.Lock()
	o := m.owned[id]
	if !m.storeAnswers() || o != nil && (o.conn != nil || o.ending || o.closing || m.start.Add(time.Duration(o.heard.Load())).After(died)) {
		m.mu.Unlock()
		return
	}
	if o != nil {
		o.ending, o.again, s = true, m.now()+retryDelay, o.Session
	}
	m.mu.Unlock()

	end, done := tree.CloseSession{ID: id, Expired: true}, m.countExpired
	if o != nil {
		end, done = m.closeRequest(s, true), m.expiryDone(o, s)
	}
	end.Heard = died.UnixMilli()
	m.o.Log.Warn().Str("session", id.Hex()).Str("client", end.Address).Dur("after", time.Since(died).Round(time.Millisecond)).
		Int32("timeout_ms", rec.Timeout).Msg("session ends: its client's process has crashed")
	m.end(s, end, func(out commit.Outcome) {
		if out.Failure() == nil {
			m.crashed.Add(1)
		}
		done(out)
	})
}

// EndByOperator expires a session of any server early, at an operator's request. by names the operator, and
// heard is when the client was last heard from. It returns tree.ErrSessionMoved if the session's epoch has
// changed.
func (m *Manager) EndByOperator(ctx context.Context, s Session, heard time.Time, by string) error {
	request := m.request(s, tree.CloseSession{ID: s.ID, Expired: true, Connected: true, Heard: heard.UnixMilli()})
	request.From = tree.FromOperator + by
	ended := make(chan error, 1)
	err := m.close(ctx, request, func(out commit.Outcome) {
		m.countExpired(out)
		ended <- out.Failure()
	})
	if err != nil {
		return err
	}
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", store.ErrUnknown, ctx.Err())
	}
}

// Socket returns the network connection of a session's client, or nil if it has none to this server.
func (m *Manager) Socket(id znode.SessionID) net.Conn {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if o := m.owned[id]; o != nil {
		if c, has := o.conn.(interface{ Socket() net.Conn }); has {
			return c.Socket()
		}
	}
	return nil
}

// countExpired counts the expiry of a session that does not go through expiryDone.
func (m *Manager) countExpired(out commit.Outcome) {
	if out.Failure() == nil {
		m.expired.Add(1)
	}
}
