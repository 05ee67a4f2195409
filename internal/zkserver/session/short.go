package session

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file answers the close of a short session before it is stored. Such a session has only read, as a look-up does,
// so nothing depends on when its record goes. The close shares a record with the server's next write, which is usually
// the next look-up's open.
//
// Until then the session must not be resumed. Its own server queues a resumption behind the close. Any other server
// waits for closeWindow before it resumes a session that may be short. The close is lost only if its server dies or
// cannot write in that time. The session then stays until it times out.

const (
	// maxShortAge is how long after its opening a session counts as short.
	maxShortAge = time.Second
	// maxOpenTime is how long the opening of a short session may have taken. A store that is slower than this might not
	// store the close within closeWindow.
	maxOpenTime = 50 * time.Millisecond
	// closeWindow is how long a short session's close takes to be stored: commit.MaxDelay, maxOpenTime and a margin.
	closeWindow = 100 * time.Millisecond
)

// markShort lets EndShort close a session whose opening began at the given moment and is now complete. While the tree
// can return to ZooKeeper no session is short, because ZooKeeper would resume it at once.
func (m *Manager) markShort(id znode.SessionID, began time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o := m.owned[id]; o != nil && m.now()-began <= maxOpenTime && !m.o.Replica.CanReturn() {
		o.shortUntil = began + maxShortAge
	}
}

// EndShort is like End, but the caller answers the client at once. The caller's connection must have opened the
// session, and submitted no write. EndShort returns false if the session is not short; then call End.
func (m *Manager) EndShort(ctx context.Context, s Session) bool {
	m.mu.Lock()
	o, now := m.owned[s.ID], m.now()
	short := o != nil && o.Epoch == 0 && now < o.shortUntil
	if short {
		m.closesStoredBy = now + closeWindow
	}
	m.mu.Unlock()
	return short && m.end(ctx, s, true, func(commit.Outcome) {}) == nil
}

// noteShort remembers until when another server may answer a session's close before it is stored.
func (m *Manager) noteShort(id znode.SessionID, s *record.Session) {
	if s != nil && s.Epoch == 0 && s.Server != m.o.Server {
		m.shortElsewhere.LoadOrStore(id, m.now()+maxShortAge)
	} else {
		m.shortElsewhere.Delete(id)
	}
}

// awaitShortClose waits until any close of the session that another server has answered so far is stored.
func (m *Manager) awaitShortClose(ctx context.Context, id znode.SessionID) error {
	until, ok := m.shortElsewhere.Load(id)
	if !ok {
		return nil
	}
	return timeouts.Sleep(ctx, closeWindow-max(m.now()-until.(time.Duration), 0))
}
