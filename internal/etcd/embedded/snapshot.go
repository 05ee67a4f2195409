package embedded

import (
	"sync/atomic"

	"go.uber.org/zap/zapcore"
)

// snapshotGate is a zapcore.Core. Logging is etcd's only hook that can hold back a raft snapshot.
type snapshotGate struct {
	zapcore.Core
	maySend func(*Server) bool
	server  atomic.Pointer[Server] // nil until etcd has started
}

// With implements zapcore.Core.
func (g *snapshotGate) With([]zapcore.Field) zapcore.Core { return g }

// Enabled implements zapcore.Core.
func (g *snapshotGate) Enabled(level zapcore.Level) bool { return level == zapcore.InfoLevel }

// Check implements zapcore.Core. If the snapshot may not be sent, it ends the goroutine that would complete it. It also
// does so if this member has crashed: a crash interrupts the check, and damage may be its cause.
func (g *snapshotGate) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	s := g.server.Load()
	if entry.Message != snapshotSent || s == nil {
		return checked
	}
	if g.maySend != nil && !g.maySend(s) || s.crashes.why() != nil {
		return checked.After(entry, zapcore.WriteThenGoexit)
	}
	return checked
}
