package commit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// planChunkWrites is how many writes are planned at a time while a batch is in flight. Waking up for each write
	// would cost more than it saves.
	planChunkWrites = 16
	// resendInterval is how long to wait for the store before sending a transaction again.
	resendInterval = 2 * time.Second
	// minRetryDelay and maxRetryDelay bound the delay between two attempts. checkInterval is the time between two
	// checks for writes that have timed out.
	minRetryDelay = 10 * time.Millisecond
	maxRetryDelay = 200 * time.Millisecond
	checkInterval = 250 * time.Millisecond
)

// run writes batch after batch to the log, until Close.
func (c *Committer) run() {
	defer close(c.outbox)
	for c.waitForWrites() {
		if to, ok := c.forwardTo(); ok {
			c.forward(to)
			continue
		}
		for b := c.firstBatch(); b != nil; {
			b = c.nextBatch(b)
		}
	}
}

// waitForWrites blocks until a write is waiting. It returns false once the queue is closed and all writes have ended.
func (c *Committer) waitForWrites() bool {
	for {
		c.pollTransfer()
		open := c.takeWaiting(1)
		if c.journal.registered {
			open = c.gather()
		}
		if len(c.waiting) > 0 || !open {
			return len(c.waiting) > 0
		}
		<-c.queue.awake
	}
}

// gather yields to other goroutines for as long as they submit more writes. Clients that were answered together tend to
// send their next requests together, and one batch is faster than two.
func (c *Committer) gather() (open bool) {
	for n := -1; len(c.waiting) > n; open = c.takeWaiting(1) {
		n = len(c.waiting)
		runtime.Gosched()
	}
	return open
}

// takeWaiting moves new writes from the queue to c.waiting. If there are fewer than enough, the queue wakes run once
// the rest have arrived. open is false once the queue is closed.
func (c *Committer) takeWaiting(enough int) (open bool) {
	c.waiting, open = c.queue.take(c.waiting, enough)
	return open
}

// firstBatch plans a batch from the waiting writes and sends it to the store. It returns nil if it sent nothing.
func (c *Committer) firstBatch() *batch {
	if c.ctx.Err() != nil {
		c.fail(c.waiting, ErrClosed)
		c.dropWaiting(len(c.waiting))
		return nil
	}
	if c.pruneWaiting(); len(c.waiting) == 0 {
		return nil
	}
	c.awaitTurns()
	b := &batch{checkpoint: true}
	c.plan(b, c.waiting)
	if c.o.Replica.Source() != nil { // the tree may have become a copy since the last check
		c.fail(c.waiting, ErrCopy)
		c.dropWaiting(len(c.waiting))
		return nil
	}
	if _, ok := c.forwardTo(); ok { // a new writer may have appeared too, and b would take over from it
		return nil
	}
	switch {
	case c.canJournal(b):
		c.writeToJournal(b)
		return nil
	case c.journal.isAhead():
		c.drainJournal(b)
		return nil // the store's head has moved, so plan again
	}
	return c.send(b)
}

// send passes b to commitAll.
func (c *Committer) send(b *batch) *batch {
	c.buildTxn(b)
	b.before, b.sent, b.replied = nil, time.Now(), make(chan reply, 1)
	c.applier.track(b)
	c.inFlight += len(b.writes)
	c.queue.setHeld(len(c.waiting) - c.inFlight)
	c.outbox <- b
	return b
}

// commitAll commits the batches to the store, one at a time, until run ends.
func (c *Committer) commitAll() {
	for b := range c.outbox {
		r := c.commit(b.txn)
		r.took = time.Since(b.sent)
		b.replied <- r
		if b.transfer {
			c.queue.wake()
		}
	}
}

// commit sends txn until the store reports its outcome. That is safe because the same transaction cannot succeed twice.
// A conflict may mean that an earlier attempt succeeded.
func (c *Committer) commit(txn store.Txn) reply {
	var sent atomic.Bool
	send := func(ctx context.Context) (store.Revision, error) {
		again := sent.Swap(true)
		if again {
			c.counts.retries.Add(1)
		}
		return c.o.Store.Commit(ctx, txn)
	}
	for delay := minRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		ctx, cancel := context.WithTimeout(c.ctx, patience.Silence)
		rev, err := patience.Ask(ctx, resendInterval, undecided, send)
		cancel()
		if !undecided(err) || c.ctx.Err() != nil {
			return reply{rev: rev, err: err}
		}
		c.pause(delay)
	}
}

// undecided reports whether the result of a commit leaves its outcome open.
func undecided(err error) bool {
	final := []error{store.ErrConflict, store.ErrTooLarge, store.ErrInvalid, store.ErrNoSpace, store.ErrClosed}
	return err != nil && !slices.ContainsFunc(final, func(known error) bool { return errors.Is(err, known) })
}

// nextBatch waits for the outcome of b and handles it. It returns the next batch, or nil if there is none. That batch
// was planned in the meantime, and is sent before the writes of b are answered.
func (c *Committer) nextBatch(b *batch) (next *batch) {
	defer c.o.Flush()
	n, r := c.await(b)
	switch {
	case r.err != nil:
		c.handleStoreError(b, r)
		return nil
	case len(b.record.Txns) == 0:
		// Clients may already have seen a newer record. In that case the writes are planned again.
		if c.applier.answerUnchanged(b) {
			c.completeBatch(b, r)
		} else {
			c.inFlight -= len(b.writes)
		}
		return nil
	}
	c.journal.registered = b.journal // the next batch builds on this
	if n != nil && c.sendable(n) && len(c.o.Replica.Turns(c.id)) == 0 {
		n.rev = r.rev
		n.checkpoint = !b.checkpoint // the replica does not yet show b's checkpoint
		next = c.send(n)
	}
	c.applier.applyCommitted(b, r.rev)
	c.completeBatch(b, r)
	return next
}

// await waits for the outcome of b. Meanwhile it plans new writes into next, as if b were committed. It does not plan
// ahead after a conflict, while a session is blocked or the journal is in use, or if b changes nothing or is the last
// record.
func (c *Committer) await(b *batch) (next *batch, r reply) {
	if c.conflicts == 0 && c.blocked.empty() && len(b.record.Txns) > 0 && !b.last && !c.useJournal() {
		next = &batch{before: b}
	}
	plan := func() {
		c.takeWaiting(planChunkWrites)
		if next != nil {
			c.plan(next, c.waiting[c.inFlight:])
		}
	}
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		plan()
		select {
		case r := <-b.replied:
			if r.err == nil {
				plan()
			}
			return next, r
		case <-c.queue.awake:
		case <-ticker.C:
			c.expire(c.waiting[:c.inFlight], store.ErrUnknown)
			c.expire(c.waiting[c.inFlight:], store.ErrUnavailable)
		}
	}
}

// completeBatch counts a batch whose writes are answered, and removes them from c.waiting.
func (c *Committer) completeBatch(b *batch, r reply) {
	c.inFlight -= len(b.writes)
	c.conflicts, c.batchLimit, c.lastCommit = 0, c.o.MaxBatch, r.took
	c.journal.registered = b.journal
	c.endsTerm = c.endsTerm && (!b.beginsTerm || len(b.record.Txns) == 0)
	c.counts.batches.Add(1)
	c.counts.writes.Add(uint64(len(b.writes)))
	for _, w := range b.writes {
		if w.Term != 0 {
			c.counts.relayed.Add(1)
		}
	}
	if c.o.Observe != nil {
		c.o.Observe(Committed{len(b.writes), len(b.txn.Ops), len(b.txn.Compares), b.sent, r.took})
	}
	c.dropWaiting(len(b.writes))
	c.spare = append(c.spare, b.planned)
}

// dropWaiting removes the first n writes from c.waiting.
func (c *Committer) dropWaiting(n int) {
	left := copy(c.waiting, c.waiting[n:])
	clear(c.waiting[left:])
	c.waiting = c.waiting[:left]
	c.queue.setHeld(left - c.inFlight)
}

// handleStoreError decides what happens to the writes of a batch for which the store returned an error. See the table
// in the package documentation.
func (c *Committer) handleStoreError(b *batch, r reply) {
	conflict := errors.Is(r.err, store.ErrConflict)
	if conflict {
		c.catchUp(r.rev)
	}
	applied, known := c.applier.resolve(b)
	if applied {
		c.completeBatch(b, r)
		return
	}
	c.inFlight -= len(b.writes)
	switch {
	case c.ctx.Err() != nil || !known:
		c.fail(b.writes, fmt.Errorf("%w: %w", store.ErrUnknown, cmp.Or(c.ctx.Err(), r.err)))
	case conflict:
		c.counts.conflicts.Add(1)
		c.conflicts++
		c.afterConflict()
		return // they are planned again
	case errors.Is(r.err, store.ErrTooLarge) && len(b.writes) > 1:
		c.batchLimit = len(b.writes) / 2
		return
	case errors.Is(r.err, store.ErrTooLarge):
		w := b.writes[0]
		c.endWrite(w, Outcome{Result: tree.Result{Err: tree.ErrTooLarge, Op: w.Request.Op}, Zxid: c.o.Replica.Zxid()})
	default:
		c.fail(b.writes, r.err)
	}
	c.dropWaiting(len(b.writes))
}

// catchUp returns when the replica has reached rev, or the Committer is closed.
func (c *Committer) catchUp(rev store.Revision) {
	for c.ctx.Err() == nil {
		ctx, cancel := context.WithTimeout(c.ctx, checkInterval)
		err := c.o.Replica.Wait(ctx, rev)
		cancel()
		if err == nil {
			return
		}
		c.expire(c.waiting, store.ErrUnknown)
	}
}

// endWrite ends w with out, unless w has already ended.
func (c *Committer) endWrite(w *Write, out Outcome) {
	if !w.answered.CompareAndSwap(false, true) || w.Done == nil {
		return
	}
	switch {
	case out.Err != nil:
		c.blocked.add(w.Request)
		c.counts.failed.Add(1)
	case out.Result.Err == nil:
		c.blocked.unblock(w.Request.Op)
	}
	w.Done(out)
}

// fail ends writes without an answer.
func (c *Committer) fail(writes []*Write, err error) {
	failed := 0
	for _, w := range writes {
		if !w.answered.Load() {
			failed++
			c.endsTerm = c.endsTerm || w.Term != 0
			c.endWrite(w, Outcome{Err: err})
		}
	}
	if failed == 0 {
		return
	}
	if errors.Is(err, store.ErrUnknown) {
		c.counts.unknown.Add(1)
	}
	c.o.Log.Warn().Err(err).Int("writes", failed).Msg("writes not answered")
	c.o.Replica.View(func(v *replica.View) {
		c.blocked.remove(func(id znode.SessionID) bool { return v.Session(id) == nil })
	})
	c.o.Flush()
}

// progress holds the number of completed writes, and when that number was first observed.
type progress struct {
	completed uint64
	at        time.Time
}

// expire fails the writes that have waited longer than Options.Timeout, with an error that wraps why. As long as other
// writes complete, it fails none: they are just queued.
func (c *Committer) expire(writes []*Write, why error) {
	now := time.Now()
	if completed := c.counts.writes.Load() + c.counts.forwarded.Load(); completed != c.progress.completed {
		c.progress = progress{completed, now}
	}
	cutoff := now.Add(-c.o.Timeout)
	if c.progress.at.After(cutoff) {
		return
	}
	n := 0
	for n < len(writes) && writes[n].since.Before(cutoff) { // writes are ordered by arrival
		n++
	}
	c.fail(writes[:n], fmt.Errorf("%w: no answer for %v", why, c.o.Timeout))
}

// pruneWaiting ends the waiting writes of blocked sessions. It then removes the writes that have ended, and relayed
// writes whose term is over. No write may be in flight.
func (c *Committer) pruneWaiting() {
	head, me := c.Head()
	kept := c.waiting[:0]
	for _, w := range c.waiting {
		if !w.answered.Load() && c.blocked.rejects(w.Request) {
			c.endWrite(w, Outcome{Err: ErrBlocked})
		}
		if !w.answered.Load() && (w.Term == 0 || me && w.Term == head.Term && !c.endsTerm) {
			kept = append(kept, w)
		}
	}
	clear(c.waiting[len(kept):])
	c.waiting = kept
	c.queue.setHeld(len(kept))
}

// pause waits for d, or until the Committer is closed.
func (c *Committer) pause(d time.Duration) { _ = pause.For(c.ctx, d) }
