package hosts

import (
	"context"
	"sync/atomic"
)

type observerKey struct{}

// Observe lets a caller that runs out of time say why. pending returns the Faults of the first Search that runs with
// the returned context, or nil if that has found a server.
func Observe(ctx context.Context) (_ context.Context, pending func() Faults) {
	first := new(atomic.Pointer[Search])
	return context.WithValue(ctx, observerKey{}, first), func() Faults {
		s := first.Load()
		if s == nil {
			return nil
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.found {
			return nil
		}
		return s.faults()
	}
}

// announce makes s known to the caller of Observe.
func (s *Search) announce(ctx context.Context) {
	if first, observed := ctx.Value(observerKey{}).(*atomic.Pointer[Search]); observed {
		first.CompareAndSwap(nil, s)
	}
}
