package dialer

import (
	"context"
	"errors"
	"net/http/httptrace"
	"sync"
	"time"
)

// WithTimeout is like context.WithTimeout, except that its clock stops while a dialer looks a name up. The resolver
// has limits of its own, and may need 5 s just to try the second name server.
func WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ended, end := context.WithCancelCause(parent)
	t := &timeout{Context: parent, ended: ended, left: d, since: time.Now()}
	t.timer = time.AfterFunc(d, func() { end(context.DeadlineExceeded) })
	// Package net calls these hooks for every dial, not only for HTTP.
	ctx := httptrace.WithClientTrace(t, &httptrace.ClientTrace{
		DNSStart: func(httptrace.DNSStartInfo) { t.count(1) },
		DNSDone:  func(httptrace.DNSDoneInfo) { t.count(-1) },
	})
	return ctx, func() {
		end(nil)
		t.timer.Stop()
	}
}

// timeout is a context with its parent's values and deadline.
type timeout struct {
	context.Context
	ended context.Context
	timer *time.Timer

	mu      sync.Mutex
	lookups int           // in progress
	left    time.Duration // as of since
	since   time.Time
}

// count records that a look-up has begun or ended.
func (t *timeout) count(change int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lookups == 0 {
		t.timer.Stop()
		t.left -= time.Since(t.since)
	}
	t.lookups, t.since = t.lookups+change, time.Now()
	if t.lookups == 0 {
		t.timer.Reset(t.left)
	}
}

func (t *timeout) Done() <-chan struct{} { return t.ended.Done() }

func (t *timeout) Err() error {
	err := t.ended.Err()
	if err != nil && errors.Is(context.Cause(t.ended), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
