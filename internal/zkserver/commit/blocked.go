package commit

import (
	"maps"
	"sync"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// blocked is the set of sessions that had a write end without an answer. For each it holds the highest epoch of such a
// write. The zero value is empty.
type blocked struct {
	mu     sync.Mutex
	epochs map[znode.SessionID]int64
}

// add blocks the session of r, if it has one.
func (b *blocked) add(r tree.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.Session != 0 {
		if b.epochs == nil {
			b.epochs = map[znode.SessionID]int64{}
		}
		b.epochs[r.Session] = max(b.epochs[r.Session], r.Epoch)
	}
}

// rejects reports whether r must not be performed. The server's own requests, such as moving or closing a session, are
// always allowed.
func (b *blocked) rejects(r tree.Request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	epoch, is := b.epochs[r.Session]
	return is && r.Epoch <= epoch && !r.Internal
}

func (b *blocked) has(id znode.SessionID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.epochs[id]
	return ok
}

// remove forgets the sessions that are gone.
func (b *blocked) remove(gone func(znode.SessionID) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.epochs, func(id znode.SessionID, _ int64) bool { return gone(id) })
}

// unblock forgets the session that op has moved or ended.
func (b *blocked) unblock(op tree.Op) {
	switch op := op.(type) {
	case tree.MoveSession:
		b.remove(func(id znode.SessionID) bool { return id == op.ID })
	case tree.CloseSession:
		b.remove(func(id znode.SessionID) bool { return id == op.ID })
	}
}

func (b *blocked) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.epochs) == 0
}
