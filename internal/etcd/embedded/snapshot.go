package embedded

import "sync/atomic"

// snapshotGate can hold back a raft snapshot.
type snapshotGate struct {
	maySend func(*Server) bool
	server  atomic.Pointer[Server] // nil until etcd has started
}

// opens reports whether a snapshot may be completed. A crash forbids that, because damage may be its cause.
func (g *snapshotGate) opens() bool {
	s := g.server.Load()
	return s == nil || (g.maySend == nil || g.maySend(s)) && s.crashes.why() == nil
}
