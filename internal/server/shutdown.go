package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

// This file decides which signals end a server or a command, limits how long a shutdown may take, and closes what the
// start has opened.

// NotifyServing returns a context for a server. It ends on SIGTERM or SIGINT, or when the program's terminal closes.
// After stop is called, another SIGTERM or SIGINT ends the process at once.
//
// Without a terminal SIGHUP is ignored, because logrotate and similar tools send it to make a program reopen
// its files. The program also survives if the reader of its log goes away.
func NotifyServing(parent context.Context) (ctx context.Context, stop context.CancelFunc) {
	IgnoreSIGPIPE()
	if !signal.Ignored(syscall.SIGHUP) && !inTerminal() {
		signal.Ignore(syscall.SIGHUP)
	}
	return signal.NotifyContext(untilHangUp(parent), syscall.SIGTERM, syscall.SIGINT)
}

// NotifyWorking returns a context for a command that has to clean up. It ends on SIGTERM or SIGINT, or when the
// terminal closes, unless the command runs under nohup. A second SIGTERM or SIGINT ends the process at once.
func NotifyWorking(parent context.Context) (ctx context.Context, stop context.CancelFunc) {
	ctx, stop = signal.NotifyContext(untilHangUp(parent), syscall.SIGTERM, syscall.SIGINT)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// NotifySecond returns a channel that is closed on the second SIGTERM or SIGINT from now, for a command that must
// then end another program. The third signal ends the process. stop stops counting signals.
func NotifySecond() (second <-chan struct{}, stop func()) {
	received, closed, done := make(chan os.Signal, 2), make(chan struct{}), make(chan struct{})
	signal.Notify(received, syscall.SIGTERM, syscall.SIGINT)
	var counting sync.WaitGroup
	counting.Go(func() {
		defer signal.Stop(received)
		for range 2 {
			select {
			case <-received:
			case <-done:
				return
			}
		}
		close(closed)
	})
	return closed, func() {
		close(done)
		counting.Wait()
	}
}

// untilHangUp returns a context that ends when the terminal closes, unless the program runs under nohup.
func untilHangUp(parent context.Context) context.Context {
	if signal.Ignored(syscall.SIGHUP) {
		return parent
	}
	// SIGHUP may arrive twice, so the handler stays installed until the process ends.
	ctx, _ := signal.NotifyContext(parent, syscall.SIGHUP)
	return ctx
}

// IgnoreSIGPIPE makes a write to stdout or stderr fail if its reader has gone, instead of ending the process.
// Unlike signal.Ignore, it does not affect child processes.
func IgnoreSIGPIPE() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
}

// inTerminal reports whether the process has a controlling terminal.
func inTerminal() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		return false
	}
	_ = tty.Close() // nothing was written
	return true
}

// endWithin calls run, which should return when ctx ends, and returns its result. If run has not returned within limit
// after ctx has ended, endWithin leaves it running, and returns an error with ctx's cause. This is needed because etcd
// cannot be closed while its disk hangs, or after it has crashed with a lock held. Exiting then is as safe as a crash.
func endWithin(ctx context.Context, limit time.Duration, run func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- run() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(limit):
		return errors.Join(context.Cause(ctx), fmt.Errorf("the server has not stopped within %v, so it exits "+
			"without closing its files; no acknowledged write is lost. Check the disk", limit))
	}
}

// closers closes what the steps of the start have opened. Only the goroutine that runs those steps may use it.
type closers struct {
	funcs []func() // in the order of opening
	err   error    // from the functions of addChecked
}

// add registers a function for close to call.
func (c *closers) add(f func()) { c.funcs = append(c.funcs, f) }

// addChecked is like add for a function whose error close should return.
func (c *closers) addChecked(f func() error) { c.add(func() { c.err = errors.Join(c.err, f()) }) }

// close calls the registered functions in reverse order.
func (c *closers) close() error {
	for _, f := range slices.Backward(c.funcs) {
		f()
	}
	return c.err
}
