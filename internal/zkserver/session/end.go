package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file ends sessions in the special cases: after a crash, at an operator's request, after the store has lost
// writes, and when a session has too many ephemeral znodes for one record.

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
	if !m.storeAnswers() || o != nil &&
		(o.conn != nil || o.ending || o.closing || m.start.Add(time.Duration(o.lastHeard.Load())).After(died)) {
		m.mu.Unlock()
		return
	}
	if o != nil {
		o.ending, o.retryAt, s = true, m.now()+retryDelay, o.Session
	}
	m.mu.Unlock()

	end, done := tree.CloseSession{ID: id, Expired: true}, m.countExpired
	if o != nil {
		end, done = m.closeRequest(s, true), m.expiryDone(o, s)
	}
	end.Heard = died.UnixMilli()
	m.o.Log.Warn().Str("session", id.Hex()).Str("client", end.Address).
		Dur("after", time.Since(died).Round(time.Millisecond)).
		Int32("timeout_ms", rec.Timeout).Msg("session ends: its client's process has crashed")
	m.submitEnd(s, end, func(out commit.Outcome) {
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
	err := m.submitClose(ctx, request, func(out commit.Outcome) {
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

// RefuseOutdated is called instead of Resume for a client that has seen writes that the tree lacks. It ends the
// session, and returns ErrExpired. With any other error the session may live on.
func (m *Manager) RefuseOutdated(ctx context.Context, id znode.SessionID, password []byte) error {
	if _, err := m.authenticate(ctx, id, password); err != nil {
		return err
	}
	m.o.Log.Warn().Str("session", id.Hex()).
		Msg("a session ends, because its client has seen writes that the quorum has lost, as after a restore")
	return cmp.Or(m.EndOutdated(ctx, id, record.ByRestore), ErrExpired)
}

// EndOutdated ends a session of any server, even if its client resumes it meanwhile. It returns nil once the replica
// no longer has the session. by is record.ByRestore or record.BySurvive.
func (m *Manager) EndOutdated(ctx context.Context, id znode.SessionID, by string) error {
	for rec, there := m.record(id); there; rec, there = m.record(id) {
		ended := make(chan error, 1)
		end := tree.CloseSession{ID: id, Expired: true, Orphaned: true}
		request := m.request(Session{ID: id, Epoch: rec.Epoch}, end)
		request.From = tree.FromOperator + by
		if err := m.submitClose(m.ctx, request, func(out commit.Outcome) { ended <- out.Err }); err != nil {
			return err
		}
		if err := <-ended; err != nil {
			return err
		}
		if err := m.catchUp(ctx); err != nil {
			return err
		}
	}
	return nil
}

const (
	// maxZnodesPerStep is how many ephemeral znodes one step deletes at most.
	maxZnodesPerStep = 1 << 13
	// stepTimeout is how long the deletion of an ending session's znodes may make no progress before another server
	// continues it.
	stepTimeout = 2 * time.Second
)

// startClosingInSteps runs closeInSteps in the background, and calls done with its outcome.
func (m *Manager) startClosingInSteps(end tree.Request, done func(commit.Outcome)) {
	m.mu.Lock()
	closed := m.ctx.Err() != nil
	if !closed {
		m.closingInSteps[end.Session]++
		m.running.Go(func() {
			done(m.closeInSteps(end))
			m.mu.Lock()
			defer m.mu.Unlock()
			if m.closingInSteps[end.Session]--; m.closingInSteps[end.Session] == 0 {
				delete(m.closingInSteps, end.Session)
			}
		})
	}
	m.mu.Unlock()
	if closed {
		done(commit.Outcome{Err: commit.ErrClosed})
	}
}

// closeInSteps carries out a CloseSession that is too large for one record. It marks the session as ending, deletes its
// znodes in steps, and removes it. Only the first step can fail: after that, it retries until Close.
func (m *Manager) closeInSteps(end tree.Request) commit.Outcome {
	for most, begun := maxZnodesPerStep, false; ; {
		var rec *record.Session
		var left int
		m.o.Replica.View(func(v *replica.View) { rec, left = v.Session(end.Session), len(v.Ephemerals(end.Session)) })
		if rec == nil { // this server or another one has finished
			return commit.Outcome{Zxid: m.o.Replica.Zxid()}
		}
		if begun = begun || rec.Ending(); begun {
			end.Epoch = rec.Epoch
		}
		step := end
		switch step.Now = time.Now().UnixMilli(); {
		case !rec.Ending():
			step.Op, step.From = tree.MoveSession{ID: end.Session, Shim: rec.Server, Timeout: record.EndingTimeout}, ""
		case left > 0:
			step.Op = tree.DeleteEphemerals{End: end.Op.(tree.CloseSession), Most: most}
		}
		out := m.o.Committer.Do(m.ctx, step)
		switch err := out.Failure(); {
		case err == nil:
			m.o.Ended(end.Session, &out)
			most, begun = min(2*most, maxZnodesPerStep), true
		case !begun || m.ctx.Err() != nil:
			return out
		case errors.Is(err, tree.ErrTooLarge) && min(most, left) > 1:
			most = min(most, left) / 2
		case !errors.Is(err, tree.ErrSessionMoved) && !errors.Is(err, tree.ErrSessionExpired):
			_ = timeouts.Sleep(m.ctx, retryDelay) // the next step notices Close
		}
	}
}
