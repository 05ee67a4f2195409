package session

import (
	"cmp"
	"context"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// RefuseOutdated takes the place of Resume for a client that has seen writes that the tree lacks. It ends the session,
// and returns ErrExpired. With any other error the session may live on.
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
		if err := m.close(m.ctx, request, func(out commit.Outcome) { ended <- out.Err }); err != nil {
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
