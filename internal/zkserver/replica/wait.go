package replica

import (
	"context"
	"sync"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// CatchUp returns nil as soon as the tree shows everything that was committed to st before the call.
func (r *Replica) CatchUp(ctx context.Context, st store.Store) error {
	rev, err := st.Sync(ctx)
	if err != nil {
		return err
	}
	return r.Wait(ctx, rev)
}

// Wait returns nil as soon as everything up to rev has been applied, or ctx's error if ctx ends first.
func (r *Replica) Wait(ctx context.Context, rev store.Revision) error {
	return r.waiters.wait(ctx, func() bool { return r.Revision() >= rev })
}

// WaitZxid returns nil as soon as transaction z and all earlier ones have been applied, or ctx's error if ctx ends
// first.
func (r *Replica) WaitZxid(ctx context.Context, z znode.Zxid) error {
	return r.waiters.wait(ctx, func() bool { return r.Zxid() >= z })
}

// waiters lets goroutines wait for a change.
type waiters struct {
	mu     sync.Mutex
	change chan struct{} // closed at the next change; nil if no goroutine is waiting
}

// wait returns nil once ready returns true. It calls ready again after each change. ready must not lock.
func (w *waiters) wait(ctx context.Context, ready func() bool) error {
	for !ready() {
		w.mu.Lock()
		if w.change == nil {
			w.change = make(chan struct{})
		}
		change := w.change
		w.mu.Unlock()
		if ready() { // a change may have happened since the last call
			return nil
		}
		select {
		case <-change:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// wake wakes all waiters after a change.
func (w *waiters) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.change != nil {
		close(w.change)
		w.change = nil
	}
}
