package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// endWithin returns the result of run, which has to end when ctx does. If it takes longer than limit from then on,
// endWithin leaves it running, and returns an error with ctx's cause. etcd cannot be closed while its disk hangs, or
// after it has crashed with a lock held. Exiting then is as safe as a crash.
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
