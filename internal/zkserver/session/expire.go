package session

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

// This file ends this server's sessions in the two ordinary ways: the client closes the session, or is silent for its
// timeout. One goroutine, expiryLoop, sleeps until the next session is due.

const (
	idleInterval    = time.Hour            // in effect forever: expiryLoop is woken earlier
	retryDelay      = time.Second          // after an expiry that the store did not accept
	minScanInterval = 5 * time.Millisecond // between two scans while sessions expire
)

// End closes the session at its client's request. It calls done with the outcome, after everything that the
// session's connection submitted earlier. The rules of commit.Write's Done apply to done. End does not kick
// the connection.
//
// An error means that the request was not submitted.
func (m *Manager) End(ctx context.Context, s Session, done func(commit.Outcome)) error {
	return m.end(ctx, s, false, done)
}

// end submits the client's close. delayed is as in commit.Write.
func (m *Manager) end(ctx context.Context, s Session, delayed bool, done func(commit.Outcome)) error {
	m.setClosing(s, true)
	w := m.closeWrite(m.request(s, m.closeRequest(s, false)), func(out commit.Outcome) {
		if out.Failure() != nil {
			m.setClosing(s, false)
		} else {
			m.closed.Add(1)
		}
		done(out)
	})
	w.Delayed = delayed
	err := m.o.Committer.Submit(ctx, w)
	if err != nil {
		m.setClosing(s, false)
	}
	return err
}

func (m *Manager) setClosing(s Session, is bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o := m.owned[s.ID]; o != nil && o.Epoch == s.Epoch {
		o.closing = is
	}
}

// closeRequest returns the operation that ends s, with what this server knows about its client.
func (m *Manager) closeRequest(s Session, expired bool) tree.CloseSession {
	end := tree.CloseSession{ID: s.ID, Expired: expired}
	m.mu.RLock()
	defer m.mu.RUnlock()
	if o := m.owned[s.ID]; o != nil && o.Epoch == s.Epoch {
		ago := m.now() - time.Duration(o.lastHeard.Load())
		end.Connected, end.Address, end.Heard = o.conn != nil, o.address, time.Now().Add(-ago).UnixMilli()
		end.Silence = int32(o.silence.longest().Milliseconds())
	}
	return end
}

// submitClose submits a CloseSession. It calls done when the session and all its znodes are gone, or the attempt has
// failed.
func (m *Manager) submitClose(ctx context.Context, end tree.Request, done func(commit.Outcome)) error {
	return m.o.Committer.Submit(ctx, m.closeWrite(end, done))
}

// closeWrite returns the write that submitClose submits.
func (m *Manager) closeWrite(end tree.Request, done func(commit.Outcome)) *commit.Write {
	return &commit.Write{Request: end, Done: func(out commit.Outcome) {
		if errors.Is(out.Failure(), tree.ErrTooLarge) {
			m.startClosingInSteps(end, done)
			return
		}
		m.o.Ended(end.Session, &out)
		done(out)
	}}
}

// expiryLoop expires sessions until Close.
func (m *Manager) expiryLoop() {
	for next := time.Duration(0); ; {
		select {
		case <-time.After(next):
		case <-m.wake:
		case <-m.ctx.Done():
			return
		}
		var silent []expiry
		silent, next = m.dueSessions()
		for _, e := range silent {
			m.expire(e.o, e.s)
		}
	}
}

// expiry is a session to expire. s is its state when it became due, so a session that is resumed in the
// meantime no longer matches.
type expiry struct {
	o *ownedSession
	s Session
}

// dueSessions marks and returns the sessions that must expire now, in the order of their IDs, and returns the
// delay until the next call. It scans all sessions. That happens rarely, because live clients are heard from long
// before their timeout.
func (m *Manager) dueSessions() ([]expiry, time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	m.nextScan = now + idleInterval
	m.paused = !m.storeAnswers()
	var silent []expiry
	for _, o := range m.owned {
		if m.paused && m.excusable(o) {
			continue // keepAlive wakes expiryLoop
		}
		due := max(o.silentSince()+o.Timeout, o.retryAt)
		switch {
		case due > now:
		case o.conn != nil && o.conn.Busy():
			// The session is touched when the connection stops being busy. That cannot be before now, so this
			// deadline is not too late.
			due = now + o.Timeout
		default:
			due = now + retryDelay
			if o.retryAt = due; !o.ending && !o.closing {
				o.ending = true
				silent = append(silent, expiry{o, o.Session})
			}
		}
		m.nextScan = min(m.nextScan, due)
	}
	if len(silent) > 0 { // if many clients have died, expire them in groups
		m.nextScan = max(m.nextScan, now+minScanInterval)
	}
	slices.SortFunc(silent, func(a, b expiry) int { return cmp.Compare(a.s.ID, b.s.ID) })
	return silent, m.nextScan - now
}

// wakeExpiry makes expiryLoop scan the sessions again.
func (m *Manager) wakeExpiry() {
	select {
	case m.wake <- struct{}{}:
	default: // a wake-up is pending
	}
}

// expire ends a session that dueSessions returned.
func (m *Manager) expire(o *ownedSession, s Session) {
	end := m.closeRequest(s, true)
	// Log only the first attempt for each deadline.
	if deadline := time.Duration(o.lastHeard.Load()) + s.Timeout; deadline != o.loggedDeadline {
		o.loggedDeadline = deadline
		m.o.Log.Info().Str("session", s.ID.Hex()).Dur("timeout", s.Timeout).
			Str("client", end.Address).Dur("silence", time.Since(time.UnixMilli(end.Heard)).Round(time.Millisecond)).
			Msg("session expires")
	}
	m.submitEnd(s, end, m.expiryDone(o, s))
}

// expiryDone returns the callback that handles the outcome of expiring s.
func (m *Manager) expiryDone(o *ownedSession, s Session) func(commit.Outcome) {
	return func(out commit.Outcome) {
		switch {
		case errors.Is(out.Result.Err, tree.ErrSessionExpired):
			m.drop(o, s.Epoch, ErrExpired)
		case errors.Is(out.Result.Err, tree.ErrSessionMoved):
			m.drop(o, s.Epoch, ErrMoved)
		default: // OnSession drops the session, or the expiry is retried
			if out.Failure() == nil {
				m.expired.Add(1)
			}
			m.mu.Lock()
			o.ending = false
			m.mu.Unlock()
		}
	}
}

// submitEnd ends a session without a request from its client, and calls done with the outcome.
func (m *Manager) submitEnd(s Session, op tree.CloseSession, done func(commit.Outcome)) {
	if err := m.submitClose(m.ctx, m.request(s, op), done); err != nil {
		done(commit.Outcome{Err: err})
	}
}
