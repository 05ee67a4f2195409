package conn

import (
	"fmt"
	"sync"
	"time"
)

// This file limits the memory that all slow clients together can occupy with replies and events that they have not
// read.

const (
	// budgetClients is the size of a budget, in multiples of Options.MaxQueued.
	budgetClients = 4
	// backlogStep is the granularity of a backlog in bytes. A smaller remainder is not counted.
	backlogStep = 16 << 10
	// waitChunk is how much is written to a full socket at once, so that a client's progress can be seen.
	waitChunk = 64 << 10
	// stalledAfter is how long a client may leave a chunk of its replies unread before it counts as not reading.
	stalledAfter = 2 * time.Second
)

// budget limits the sum of all clients' backlogs. Only an output that waits for its socket uses it, so it costs nothing
// while clients keep up.
type budget struct {
	limit int // in bytes; constant

	mu       sync.Mutex          // guards the fields below; it may be taken while an output's lock is held
	total    int                 // always the sum of the bytes in backlogs
	backlogs map[*output]backlog // has no entry of 0 bytes
}

// backlog describes what a client has not read yet.
type backlog struct {
	bytes int
	// grows means that events or the replies to writes pile up. Replies to reads do not, because the reader waits.
	grows bool
	since time.Time // when the client last read a chunk
}

// set replaces the backlog of o.
func (b *budget) set(o *output, d backlog) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total += d.bytes - b.backlogs[o].bytes
	if b.backlogs[o] = d; d.bytes == 0 {
		delete(b.backlogs, o)
	}
}

// enforce disconnects the clients that are furthest behind, until the others fit. The caller holds no output's lock.
func (b *budget) enforce() {
	for o := b.takeWorst(); o != nil; o = b.takeWorst() {
		o.cut(fmt.Errorf("%w: more than %d bytes are waiting for all clients, and this one is furthest behind",
			errSlowReader, b.limit))
	}
}

// takeWorst removes the largest backlog and returns its output, if the budget is exceeded. It spares clients that are
// reading a large reply.
func (b *budget) takeWorst() (worst *output) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.total <= b.limit {
		return nil
	}
	most, now := 0, time.Now()
	for o, d := range b.backlogs {
		if d.bytes > most && (d.grows || now.Sub(d.since) >= stalledAfter) {
			worst, most = o, d.bytes
		}
	}
	b.total -= most
	delete(b.backlogs, worst)
	return worst
}

// backlogBytes returns how many bytes count against the budget. The caller holds o.mu.
func (o *output) backlogBytes() int {
	if o.waitingSince.IsZero() || o.shut {
		return 0
	}
	return (o.taken + len(o.buf)) / backlogStep * backlogStep
}

// updateBacklog brings the budget up to date, and reports whether the backlog has grown. The caller holds o.mu.
func (o *output) updateBacklog() (grown bool) {
	before := o.owed
	if o.owed = o.backlogBytes(); o.owed+before > 0 {
		o.budget.set(o, backlog{bytes: o.owed, grows: o.queued >= backlogStep, since: o.waitingSince})
	}
	return o.owed > before
}

// beginWait records that the next chunk may have to wait for the client.
func (o *output) beginWait() {
	o.mu.Lock()
	o.waitingSince = time.Now()
	grown := o.updateBacklog()
	o.mu.Unlock()
	if grown {
		o.budget.enforce()
	}
}
