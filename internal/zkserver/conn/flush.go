package conn

import (
	"math"
	"runtime"
	"sync"
)

const (
	// wakeAt is how many connections wait for each flusher that is started
	// before Flush is called: enough to be worth it, few enough that the first
	// replies of a batch are on their way while the last ones are made.
	wakeAt = 32
	// inline is how many connections the caller of Flush writes to by itself,
	// which is sooner done than telling somebody else.
	inline = 16
	// maxFlushers bounds the flushers of an Outbox.
	maxFlushers = 4
)

// Outbox holds the connections that have something to send which others than their
// readers appended, each once, first come first served. Flushers write to them;
// they are started when there is work and end when there is none. Its Hub closes it.
type Outbox struct {
	mu          sync.Mutex
	first, last *Conn
	waiting     int
	flushers    int
	maxFlushers int
	closed      bool
	running     sync.WaitGroup
}

// NewOutbox returns an empty Outbox, which is for one Hub.
func NewOutbox() *Outbox { return &Outbox{maxFlushers: min(runtime.GOMAXPROCS(0), maxFlushers)} }

// add lets c wait for a flusher.
func (o *Outbox) add(c *Conn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return
	}
	if o.last == nil {
		o.first = c
	} else {
		o.last.next = c
	}
	o.last = c
	if o.waiting++; o.waiting%wakeAt == 0 {
		o.startFlushers(1)
	}
}

// removeFirst returns the first connection; there is one, and the lock is held.
func (o *Outbox) removeFirst() *Conn {
	c := o.first
	if o.first, c.next = c.next, nil; o.first == nil {
		o.last = nil
	}
	o.waiting--
	return c
}

// startFlushers starts n more, as far as there may be more. The lock is held.
func (o *Outbox) startFlushers(n int) {
	for n = min(n, o.maxFlushers-o.flushers); n > 0 && !o.closed; n-- {
		o.flushers++
		o.running.Go(o.runFlusher)
	}
}

// runFlusher is a flusher's goroutine.
func (o *Outbox) runFlusher() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.push(math.MaxInt)
	o.flushers--
}

// push writes to at most n connections. The lock is held.
func (o *Outbox) push(n int) {
	for ; n > 0 && o.first != nil; n-- {
		c := o.removeFirst()
		o.mu.Unlock()
		c.push()
		o.mu.Lock()
	}
}

// close lets the flushers come to their end; there will be no others.
func (o *Outbox) close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	o.running.Wait()
}

// Flush sends what Done functions of writes and Notify have left to be sent, or
// has it sent. Who called them calls it, without locks, when it has called them
// all. It does not wait for any client.
func (o *Outbox) Flush() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.waiting <= inline {
		o.push(inline)
		return
	}
	o.startFlushers((o.waiting + wakeAt - 1) / wakeAt)
}

// send has a flusher write what was appended.
func (c *Conn) send() {
	if !c.waits.Load() && c.waits.CompareAndSwap(false, true) {
		c.o.Outbox.add(c)
	}
}

// push writes what was appended, and does not wait for the client: if the socket
// is full a goroutine does.
func (c *Conn) push() {
	c.waits.Store(false) // what is appended from here on is for the next push
	c.countAnswers()
	if err := c.out.push(c.later); err != nil {
		c.abort(err)
	}
}

// later writes what the socket does not take yet. It is called before the
// connection is cut, so that Hub.Close sees its goroutine.
func (c *Conn) later(rest []byte) {
	c.hub.running.Go(func() {
		if err := c.out.finish(rest); err != nil {
			c.abort(err)
		}
	})
}
