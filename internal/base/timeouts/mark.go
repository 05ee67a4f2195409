package timeouts

import (
	"context"
	"sync/atomic"
	"time"
)

// Mark is a time up to which something is known to hold. It only moves forward, and takes no lock. The zero value
// covers no time.
type Mark struct{ at atomic.Pointer[position] }

type position struct {
	time  time.Time
	moved chan struct{} // closed when the Mark has left this position
}

func (m *Mark) position() *position {
	if m.at.Load() == nil {
		m.at.CompareAndSwap(nil, &position{moved: make(chan struct{})})
	}
	return m.at.Load()
}

// Advance moves the mark to t, unless it covers t already.
func (m *Mark) Advance(t time.Time) {
	for p := m.position(); t.After(p.time); p = m.position() {
		swapped := m.at.CompareAndSwap(p, &position{t, make(chan struct{})})
		if swapped {
			close(p.moved)
		}
	}
}

// Time returns the mark.
func (m *Mark) Time() time.Time { return m.position().time }

// Covers reports whether the mark has reached t. It is cheap enough for every request.
func (m *Mark) Covers(t time.Time) bool { return !t.After(m.Time()) }

// Await waits until the mark covers t, or ctx ends.
func (m *Mark) Await(ctx context.Context, t time.Time) error {
	for p := m.position(); t.After(p.time); p = m.position() {
		select {
		case <-p.moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
