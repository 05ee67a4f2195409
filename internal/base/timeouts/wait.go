package timeouts

import (
	"context"
	"sync/atomic"
	"time"
)

// Sleep waits for d and returns nil, or returns the error of ctx if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 { // timers that are due at once can crash the race detector under synctest (golang/go#78156)
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// Hedge makes a hedged request, for a call whose request may get lost. While the call has no response, Hedge repeats it
// at each interval, without abandoning the earlier attempts. It returns the outcome of the first attempt, unless a
// later one is answered sooner. unanswered reports whether an error means that there was no response.
//
// The attempts run concurrently, and all have ended when Hedge returns.
func Hedge[T any](
	ctx context.Context, interval time.Duration, unanswered func(error) bool, call func(context.Context) (T, error),
) (T, error) {
	type answer struct {
		value T
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	later := make(chan answer, 1)
	repeat := time.AfterFunc(interval, func() {
		defer close(later)
		for ctx.Err() == nil {
			value, err := Hedge(ctx, interval, unanswered, call)
			if err == nil || ctx.Err() == nil && !unanswered(err) {
				later <- answer{value, err}
				cancel()
			}
			_ = Sleep(ctx, interval) // the loop ends with ctx
		}
	})
	value, err := call(ctx)
	cancel()
	if repeat.Stop() {
		return value, err
	}
	a, answered := <-later
	if answered && err != nil {
		return a.value, a.err
	}
	return value, err
}

// Watermark is a watermark: a time up to which something is known to hold. It only moves forward, and takes no lock.
// The zero value covers no time.
type Watermark struct{ at atomic.Pointer[position] }

type position struct {
	time  time.Time
	moved chan struct{} // closed when the Watermark has left this position
}

func (m *Watermark) position() *position {
	if m.at.Load() == nil {
		m.at.CompareAndSwap(nil, &position{moved: make(chan struct{})})
	}
	return m.at.Load()
}

// Advance moves the mark to t, unless it covers t already.
func (m *Watermark) Advance(t time.Time) {
	for p := m.position(); t.After(p.time); p = m.position() {
		swapped := m.at.CompareAndSwap(p, &position{t, make(chan struct{})})
		if swapped {
			close(p.moved)
		}
	}
}

// Time returns the mark.
func (m *Watermark) Time() time.Time { return m.position().time }

// Covers reports whether the mark has reached t. It is cheap enough for every request.
func (m *Watermark) Covers(t time.Time) bool { return !t.After(m.Time()) }

// Await waits until the mark covers t, or ctx ends.
func (m *Watermark) Await(ctx context.Context, t time.Time) error {
	for p := m.position(); t.After(p.time); p = m.position() {
		select {
		case <-p.moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
