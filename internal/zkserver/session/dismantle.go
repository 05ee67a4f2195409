package session

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

const (
	// maxStep is how many ephemeral znodes one step deletes at most.
	maxStep = 1 << 13
	// stepTimeout is how long a session that is ending may lose no znode, before another server continues.
	stepTimeout = 2 * time.Second
)

// startDismantling runs dismantle in the background, and calls done with its outcome.
func (m *Manager) startDismantling(end tree.Request, done func(commit.Outcome)) {
	m.mu.Lock()
	closed := m.ctx.Err() != nil
	if !closed {
		m.dismantling[end.Session]++
		m.running.Go(func() {
			done(m.dismantle(end))
			m.mu.Lock()
			defer m.mu.Unlock()
			if m.dismantling[end.Session]--; m.dismantling[end.Session] == 0 {
				delete(m.dismantling, end.Session)
			}
		})
	}
	m.mu.Unlock()
	if closed {
		done(commit.Outcome{Err: commit.ErrClosed})
	}
}

// dismantle carries out a CloseSession that is too large for one record. It marks the session as ending, deletes its
// znodes in steps, and removes it. Only the first step can fail: after that, dismantle persists until Close.
func (m *Manager) dismantle(end tree.Request) commit.Outcome {
	for most, begun := maxStep, false; ; {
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
			most, begun = min(2*most, maxStep), true
		case !begun || m.ctx.Err() != nil:
			return out
		case errors.Is(err, tree.ErrTooLarge) && min(most, left) > 1:
			most = min(most, left) / 2
		case !errors.Is(err, tree.ErrSessionMoved) && !errors.Is(err, tree.ErrSessionExpired):
			_ = timeouts.Sleep(m.ctx, retryDelay) // the next step notices Close
		}
	}
}
