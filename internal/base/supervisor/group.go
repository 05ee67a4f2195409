package supervisor

import (
	"context"
	"sync"
	"sync/atomic"
)

// Go runs f in a goroutine of the part to which ctx belongs. The caller must be such a goroutine too, and f must return
// when ctx ends.
func Go(ctx context.Context, f func()) {
	attemptOf(ctx).running.Go(func() { report(ctx, Catch(f)) })
}

// Group is a sync.WaitGroup that passes a panic on to the goroutine that waits. It also works outside a part.
type Group struct {
	running sync.WaitGroup
	failure atomic.Pointer[error]
}

// Go runs f in a goroutine. If ctx belongs to a part, a panic fails that part at once.
func (g *Group) Go(ctx context.Context, f func()) {
	g.running.Go(func() {
		err := Catch(f)
		if err != nil {
			g.failure.CompareAndSwap(nil, &err)
			report(ctx, err)
		}
	})
}

// Wait waits for the goroutines. It panics if one of them has, so that the caller never uses half a result.
func (g *Group) Wait() {
	g.running.Wait()
	if err := g.failure.Load(); err != nil {
		Rethrow(*err)
	}
}
