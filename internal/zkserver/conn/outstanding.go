package conn

import (
	"slices"
	"sync"

	"github.com/hquorum/hquorum/shim/znode"
)

// outstanding counts the requests of a session that wait for the store. Each has a
// weight, which grows with its size. A connection that takes over a session takes
// them over: it must not show the client what was before.
type outstanding struct {
	mu      sync.Mutex
	n       int
	weight  int
	waiters []waiter
	users   int // connections, under Hub.mu
}

type waiter struct {
	atMost int
	ready  chan struct{} // closed when the weight has come down to atMost
}

func (f *outstanding) add(weight int) {
	f.mu.Lock()
	f.n++
	f.weight += weight
	f.mu.Unlock()
}

func (f *outstanding) done(weight int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.n--
	f.weight -= weight
	if len(f.waiters) == 0 {
		return
	}
	f.waiters = slices.DeleteFunc(f.waiters, func(w waiter) bool {
		if f.weight <= w.atMost {
			close(w.ready)
			return true
		}
		return false
	})
}

// count returns how many there are.
func (f *outstanding) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.n
}

// reached returns nil if at most weight waits, else a channel that is
// closed when that is so.
func (f *outstanding) reached(weight int) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.weight <= weight {
		return nil
	}
	ready := make(chan struct{})
	f.waiters = append(f.waiters, waiter{weight, ready})
	return ready
}

// waitForOutstanding returns nil when at most weight of the session waits. What the
// client has coming is sent before it waits.
func (c *Conn) waitForOutstanding(weight int) error {
	ready := c.outstanding.reached(weight)
	if ready == nil {
		return nil
	}
	if err := c.flush(); err != nil {
		return err
	}
	select {
	case <-ready:
		return nil
	case <-c.ctx.Done():
		return errAborted
	}
}

// waitForWrites waits until all writes of the session are answered: what follows them in
// the client's order is answered behind them.
func (c *Conn) waitForWrites() error { return c.waitForOutstanding(0) }

// hold returns what counts the requests of a session, for one more connection.
func (h *Hub) hold(id znode.SessionID) *outstanding {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.outstanding[id]
	if f == nil {
		f = &outstanding{}
		h.outstanding[id] = f
	}
	f.users++
	return f
}

// leave waits until all is answered, or nobody waits for that any more, and
// gives it back.
func (h *Hub) leave(id znode.SessionID, f *outstanding) {
	if ready := f.reached(0); ready != nil {
		select {
		case <-ready:
		case <-h.waiting.Done():
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.users--; f.users == 0 {
		delete(h.outstanding, id)
	}
}
