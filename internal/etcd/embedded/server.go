package embedded

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/hquorum/hquorum/internal/etcd/zaplog"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Version is the version of etcd in this build.
var Version = version.Version

// Server is an etcd in this process.
type Server struct {
	// Alarm holds a fault in the data that has been repaired, but that must still be reported to an operator.
	Alarm fault.Latest

	// checks is nil until HandleChecks is called.
	checks atomic.Pointer[http.HandlerFunc]

	// Start sets the remaining fields, and they never change.
	etcd    *embed.Etcd
	server  *etcdserver.EtcdServer
	crashes *crashHandler
	commits *committer
	kv      *direct
	stopped chan struct{} // closed when it has stopped or crashed

	defragmentation *defragmentation
}

// crashedCloseTimeout is how long a crashed etcd may take to close. Usually it cannot close at all, because the locks
// that it held when it crashed stay locked.
const crashedCloseTimeout = time.Second

// Start starts etcd. If etcd panics, the error is a fault.Crash, and anything that etcd has started keeps running until
// the process ends.
func Start(config Config) (*Server, error) {
	c, cfg := &crashHandler{happened: make(chan struct{})}, config.etcdConfig()
	gate, database := &snapshotGate{maySend: config.MaySend}, &committer{flush: config.Flush}
	defrag := &defragmentation{}
	hooks := zapcore.NewTee(onMessage(snapshotSent, gate.allows), onMessage(closingReplaced, database.await),
		onMessage(defragmenting, defrag.mayProceed))
	logger := zaplog.New(config.Log, zapcore.WarnLevel, logFilter).WithOptions(zap.WithPanicHook(c),
		zap.WithFatalHook(c),
		zap.WrapCore(func(own zapcore.Core) zapcore.Core { return zapcore.NewTee(hooks, own) }))
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(logger)
	type outcome struct {
		etcd *embed.Etcd
		err  error
	}
	started := make(chan outcome, 1)
	go func() {
		defer func() {
			if panicValue := recover(); panicValue != nil {
				c.report(fault.Crash{Reason: fmt.Sprint(panicValue)})
			}
		}()
		e, err := embed.StartEtcd(cfg)
		started <- outcome{e, err}
	}()
	var o outcome
	select {
	case o = <-started:
	case <-c.happened:
		return nil, c.reason
	}
	if why := c.firstCrash(); why != nil { // one of etcd's goroutines has crashed
		return nil, why
	}
	if o.err != nil {
		return nil, o.err
	}
	s := &Server{
		etcd: o.etcd, server: o.etcd.Server, crashes: c, kv: newDirect(o.etcd.Server, c), stopped: make(chan struct{}),
		commits: database, defragmentation: defrag,
	}
	gate.server.Store(s)
	go s.awaitStop()
	if config.Flush != nil {
		s.server.GoAttach(s.commitRegularly)
	}
	return s, nil
}

func (s *Server) awaitStop() {
	defer close(s.stopped)
	select {
	case <-s.server.StopNotify():
	case <-s.crashes.happened:
	}
}

// Close stops the server and waits until it has closed its files. The error is ErrStillOpen if it never will. A leader
// does not hand over: see Maintenance.HandOver.
func (s *Server) Close() error {
	return s.crashes.wait(func() error {
		s.kv.abandoned.Wait()
		s.Stop() // or etcd would hand leadership to the member that it has known for longest, even if that hangs
		s.etcd.Close()
		return nil
	})
}

// StartError adds advice to the error of an embedded etcd that did not start.
func StartError(dir string, err error) error {
	if reason := (fault.Crash{}); errors.As(err, &reason) {
		return advise(reason, dir)
	}
	ended := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	if ended || errors.As(err, new(*net.OpError)) {
		return fmt.Errorf("start etcd in %s: %w", dir, err)
	}
	return fault.Crash{Reason: err.Error()}.Advise(dir)
}

// Stopped is closed when the server has stopped or crashed.
func (s *Server) Stopped() <-chan struct{} { return s.stopped }

// Stop stops the server at once. Close must still be called.
func (s *Server) Stop() { s.server.HardStop() }

// Fail treats the server as crashed, unless it has crashed already.
func (s *Server) Fail(reason fault.Crash) { s.crashes.report(reason) }

// Crash returns the server's first crash and what to do about it, or nil.
func (s *Server) Crash() error {
	if s.crashes.firstCrash() == nil {
		return nil
	}
	return advise(s.crashes.reason, s.etcd.Config().Dir)
}

// Guard runs call, which uses the server. If a crash keeps call from returning, the error is ErrStillOpen.
func (s *Server) Guard(call func() error) error { return s.crashes.wait(call) }
