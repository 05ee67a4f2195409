// Package signals decides which signals end a program that others rely on.
package server

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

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
	return signal.NotifyContext(hangUp(parent), syscall.SIGTERM, syscall.SIGINT)
}

// NotifyWorking returns a context for a command that has to clean up. It ends on SIGTERM or SIGINT, or when the
// terminal closes, unless the command runs under nohup. A second SIGTERM or SIGINT ends the process at once.
func NotifyWorking(parent context.Context) (ctx context.Context, stop context.CancelFunc) {
	ctx, stop = signal.NotifyContext(hangUp(parent), syscall.SIGTERM, syscall.SIGINT)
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

// hangUp returns a context that ends when the terminal closes, unless the program runs under
// nohup.
func hangUp(parent context.Context) context.Context {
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
