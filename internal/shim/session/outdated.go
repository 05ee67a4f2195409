package session

import (
	"context"

	"github.com/hquorum/hquorum/internal/shim/commit"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// EndOutdated ends a session of any server, even if its client resumes it meanwhile. It returns nil once the replica
// no longer has the session.
func (m *Manager) EndOutdated(ctx context.Context, id znode.SessionID) error {
	for rec, there := m.record(id); there; rec, there = m.record(id) {
		ended := make(chan error, 1)
		end := tree.CloseSession{ID: id, Expired: true, Orphaned: true}
		m.end(Session{ID: id, Epoch: rec.Epoch}, end, func(out commit.Outcome) { ended <- out.Err })
		if err := <-ended; err != nil {
			return err
		}
		if err := m.catchUp(ctx); err != nil {
			return err
		}
	}
	return nil
}
