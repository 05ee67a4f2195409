package embedded

import (
	"sync/atomic"

	"go.uber.org/zap/zapcore"
)

// This file runs hquorum's code inside etcd, at the moment when etcd logs a certain message. Start installs the hooks,
// and messages.go has their messages.

// hook is a zapcore.Core that runs code when etcd logs a message. At some points, etcd offers no other way in.
type hook struct {
	zapcore.Core
	message string
	proceed func() bool
}

// onMessage returns a hook. The goroutine that logs waits for proceed, and ends if that returns false.
func onMessage(message string, proceed func() bool) zapcore.Core {
	return &hook{zapcore.NewNopCore(), message, proceed}
}

// With implements zapcore.Core.
func (h *hook) With([]zapcore.Field) zapcore.Core { return h }

// Enabled implements zapcore.Core.
func (h *hook) Enabled(level zapcore.Level) bool { return level == zapcore.InfoLevel }

// Check implements zapcore.Core.
func (h *hook) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if entry.Message != h.message {
		return checked
	}
	proceeds := h.proceed()
	if proceeds {
		return checked
	}
	return checked.After(entry, zapcore.WriteThenGoexit)
}

// snapshotGate can hold back a raft snapshot.
type snapshotGate struct {
	maySend func(*Server) bool
	server  atomic.Pointer[Server] // nil until etcd has started
}

// allows reports whether a snapshot may be completed. A crash forbids that, because damage may be its cause.
func (g *snapshotGate) allows() bool {
	s := g.server.Load()
	return s == nil || (g.maySend == nil || g.maySend(s)) && s.crashes.firstCrash() == nil
}
