package conn

import (
	"fmt"
	"sync"
	"time"
)

const (
	// budgetClients is the size of a budget, in multiples of Options.MaxQueued.
	budgetClients = 4
	// debtStep is the unit of a debt in bytes. Less than that is not counted.
	debtStep = 16 << 10
	// waitChunk is how much is written to a full socket at once, so that a client's progress shows.
	waitChunk = 64 << 10
	// stalledAfter is how long a client may leave a chunk of its replies unread before it counts as not reading.
	stalledAfter = 2 * time.Second
)

// budget bounds the memory that waits for all clients together. Only an output that waits for its socket uses it, so it
// costs nothing while clients keep up.
type budget struct {
	limit int // in bytes

	mu    sync.Mutex
	total int
	debts map[*output]debt
}

// debt describes what a client has not read yet.
type debt struct {
	bytes int
	// grows means that events or the replies to writes pile up. Replies to reads do not, because the reader waits.
	grows bool
	since time.Time // when the client last read a chunk
}

// set replaces the debt of o.
func (b *budget) set(o *output, d debt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total += d.bytes - b.debts[o].bytes
	if b.debts[o] = d; d.bytes == 0 {
		delete(b.debts, o)
	}
}

// enforce disconnects the clients that are furthest behind, until the others fit. The caller holds no output's lock.
func (b *budget) enforce() {
	for o := b.takeWorst(); o != nil; o = b.takeWorst() {
		o.cut(fmt.Errorf("%w: more than %d bytes are waiting for all clients, and this one is furthest behind",
			errSlowReader, b.limit))
	}
}

// takeWorst removes the largest debt and returns its output, if the budget is exceeded. It spares clients that are
// reading a large reply.
func (b *budget) takeWorst() (worst *output) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.total <= b.limit {
		return nil
	}
	most, now := 0, time.Now()
	for o, d := range b.debts {
		if d.bytes > most && (d.grows || now.Sub(d.since) >= stalledAfter) {
			worst, most = o, d.bytes
		}
	}
	b.total -= most
	delete(b.debts, worst)
	return worst
}

// owes returns how many bytes count against the budget. The caller holds o.mu.
func (o *output) owes() int {
	if o.waitingSince.IsZero() || o.shut {
		return 0
	}
	return (o.taken + len(o.buf)) / debtStep * debtStep
}

// account brings the budget up to date, and reports whether the debt has grown. The caller holds o.mu.
func (o *output) account() (grown bool) {
	before := o.owed
	if o.owed = o.owes(); o.owed+before > 0 {
		o.budget.set(o, debt{bytes: o.owed, grows: o.queued >= debtStep, since: o.waitingSince})
	}
	return o.owed > before
}

// beginWait records that the next chunk may have to wait for the client.
func (o *output) beginWait() {
	o.mu.Lock()
	o.waitingSince = time.Now()
	grown := o.account()
	o.mu.Unlock()
	if grown {
		o.budget.enforce()
	}
}
