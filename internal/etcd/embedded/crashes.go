package embedded

import (
	"errors"
	"runtime"
	"strings"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.uber.org/zap/zapcore"

	"github.com/hquorum/hquorum/internal/etcd/zaplog"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file turns etcd's panics and fatal log entries into an error of the Server, so that they do not end the process.

// ErrStillOpen means that etcd has crashed, and keeps its files open until the process ends.
var ErrStillOpen = errors.New("etcd has crashed, and keeps its directory open until this process ends")

// wait runs call, which uses the server, and returns its error. If a crash keeps call from returning, wait returns
// ErrStillOpen.
func (c *crashHandler) wait(call func() error) error {
	ended := make(chan error, 1) // receives nothing if the goroutine crashes, too
	go func() { ended <- call() }()
	select {
	case err := <-ended:
		return err
	case <-c.happened:
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(crashedCloseTimeout):
		return ErrStillOpen
	}
}

// crashHandler keeps etcd from exiting the process. Only the goroutine that cannot continue exits.
type crashHandler struct {
	once     sync.Once
	reason   fault.Crash   // the first crash; valid once happened is closed
	happened chan struct{} // closed by the first crash
}

var _ zapcore.CheckWriteHook = (*crashHandler)(nil)

// OnWrite implements zapcore.CheckWriteHook, for log entries after which etcd would end the process or panic.
func (c *crashHandler) OnWrite(entry *zapcore.CheckedEntry, fields []zapcore.Field) {
	reason := fault.Crash{Reason: entry.Message}
	if err, ok := zaplog.Values(fields)["error"].(string); ok {
		reason.Reason += ": " + err
	}
	c.report(reason)
	if entry.Message != closingFailed {
		runtime.Goexit()
	}
}

func (c *crashHandler) report(reason fault.Crash) {
	c.once.Do(func() {
		c.reason = reason
		close(c.happened)
	})
}

// firstCrash returns the first crash, or nil if there was none.
func (c *crashHandler) firstCrash() error {
	select {
	case <-c.happened:
		return c.reason
	default:
		return nil
	}
}

// advise returns an error with advice about a crash of the etcd in dir.
func advise(c fault.Crash, dir string) error {
	if strings.Contains(c.Reason, unappliedScan) && strings.Contains(c.Reason, raft.ErrCompacted.Error()) {
		return electionRaceError{}
	}
	return c.Advise(dir)
}

// electionRaceError is a race in etcd, which may drop applied entries from memory before it notifies raft that they are
// applied. If an election begins in between, raft panics. The files are not involved.
type electionRaceError struct{}

func (electionRaceError) Error() string {
	return "etcd has crashed because an election began while it compacted its log; the data is intact, " +
		"and the server only needs to restart"
}

func (electionRaceError) Unwrap() error { return fault.ErrRestart }
