package commit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file holds the Committer's main loop, and what it does when a batch completes, fails, conflicts with another
// server's or times out.

const (
	// planChunkWrites is how many writes are planned at a time while a batch is in flight. Waking up for each write
	// would cost more than it saves.
	planChunkWrites = 16
	// checkInterval is the time between two checks for writes that have timed out.
	checkInterval = 250 * time.Millisecond
)

// run writes batch after batch to the log, until Close.
func (c *Committer) run() {
	defer close(c.outbox)
	for c.waitForWrites() {
		c.progress.at = time.Now() // a change of writer takes several attempts, and each gets the full timeout
		if to, ok := c.forwardTo(); ok {
			c.forward(to)
			continue
		}
		c.writeWaiting()
	}
}

// waitForWrites blocks until a write is waiting. It returns false once the queue is closed and all writes have ended.
func (c *Committer) waitForWrites() bool {
	for {
		c.pollTransfer()
		open := c.takeWaiting(1)
		if c.journal.registered {
			open = c.yieldForWrites()
		}
		if len(c.waiting) > 0 || !open {
			return len(c.waiting) > 0
		}
		<-c.queue.awake
	}
}

// yieldForWrites yields to other goroutines for as long as they submit more writes. Clients that were answered together
// tend to send their next requests together, and one batch is faster than two.
func (c *Committer) yieldForWrites() (open bool) {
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

// writeWaiting plans a batch from the waiting writes and writes it. It returns when no batch is in flight.
func (c *Committer) writeWaiting() {
	if c.ctx.Err() != nil {
		c.fail(c.waiting, ErrClosed)
		c.dropWaiting(len(c.waiting))
		return
	}
	if c.pruneWaiting(); len(c.waiting) == 0 {
		return
	}
	c.awaitTurns()
	b := &batch{checkpoint: true}
	c.plan(b, c.waiting)
	if c.o.Replica.Source() != nil { // the tree may have become a copy since the last check
		c.fail(c.waiting, ErrCopy)
		c.dropWaiting(len(c.waiting))
		return
	}
	if _, ok := c.forwardTo(); ok { // a new writer may have appeared too, and b would take over from it
		return
	}
	switch {
	case c.canJournal(b):
		c.writeToJournal(b)
	case c.journal.isAhead():
		c.drainJournal(b) // the store's head moves, so the writes are planned again
	default:
		c.send(b)
		c.awaitFlights()
	}
}

// completeBatch counts a batch whose writes are answered, and removes them from c.waiting.
func (c *Committer) completeBatch(b *batch, r reply) {
	c.inFlight -= len(b.writes)
	c.conflicts, c.batchLimit, c.pace.last = 0, c.o.MaxBatch, r.took
	c.journal.registered = b.journal
	c.mustEndTerm = c.mustEndTerm && (!b.beginsTerm || len(b.record.Txns) == 0)
	c.counts.batches.Add(1)
	c.counts.writes.Add(uint64(len(b.writes)))
	for _, w := range b.writes {
		if w.Term != 0 {
			c.counts.relayed.Add(1)
		}
	}
	if c.o.Observe != nil {
		c.o.Observe(Committed{len(b.writes), len(b.txn.Ops), len(b.txn.Compares), b.sentAt, r.took})
	}
	c.dropWaiting(len(b.writes))
	c.spare = append(c.spare, b.batchPlan)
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
		c.removeOldest()
		c.completeBatch(b, r)
		return
	}
	writes := c.dropFlights() // the later batches can be stored only if b is
	switch {
	case c.ctx.Err() != nil || !known:
		c.fail(writes, fmt.Errorf("%w: %w", store.ErrUnknown, cmp.Or(c.ctx.Err(), r.err)))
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
		c.fail(writes, r.err)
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
			c.mustEndTerm = c.mustEndTerm || w.Term != 0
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

// progress holds the number of completed writes, and when that number was first observed or an attempt began.
type progress struct {
	completed uint64
	at        time.Time
}

// expire fails the writes that have waited longer than Options.Timeout and the slack, with an error that wraps why. As
// long as other writes complete, it fails none: they are just queued.
func (c *Committer) expire(writes []*Write, why error) {
	now := time.Now()
	if completed := c.counts.writes.Load() + c.counts.forwarded.Load(); completed != c.progress.completed {
		c.progress = progress{completed, now}
	}
	limit := c.o.Timeout + c.Slack()
	cutoff := now.Add(-limit)
	if c.progress.at.After(cutoff) {
		return
	}
	n := 0
	for n < len(writes) && writes[n].submittedAt.Before(cutoff) { // writes are ordered by arrival
		n++
	}
	c.fail(writes[:n], fmt.Errorf("%w: no answer for %v", why, limit.Round(time.Millisecond)))
}

// pruneWaiting ends abandoned writes and those of blocked sessions. It then removes the writes that have ended, and
// relayed writes whose term is over. No write may be in flight.
func (c *Committer) pruneWaiting() {
	head, me := c.Head()
	kept := c.waiting[:0]
	for _, w := range c.waiting {
		if !w.answered.Load() && c.blocked.rejects(w.Request) {
			c.endWrite(w, Outcome{Err: ErrBlocked})
		}
		if w.abandoned() {
			c.endWrite(w, Outcome{Err: w.callerCtx.Err()})
		}
		if !w.answered.Load() && (w.Term == 0 || me && w.Term == head.Term && !c.mustEndTerm) {
			kept = append(kept, w)
		}
	}
	clear(c.waiting[len(kept):])
	c.waiting = kept
	c.queue.setHeld(len(kept))
}

// pause waits for d, or until the Committer is closed.
func (c *Committer) pause(d time.Duration) { _ = timeouts.Sleep(c.ctx, d) }

const (
	// conflictsPerTurn is the number of consecutive conflicts after which a server asks the others for a turn. Without
	// turns, the server nearest to the store would always win.
	conflictsPerTurn = 3
	// turnTimeout is how long the others wait for a server that has asked for a turn. On a slow store they wait
	// for turnCommits times as long as their last commit took, up to resendInterval.
	turnTimeout = 50 * time.Millisecond
	turnCommits = 4
)

// afterConflict waits for a short random time or, after repeated conflicts, asks for a turn.
func (c *Committer) afterConflict() {
	if c.conflicts%conflictsPerTurn != 0 {
		c.pause(time.Duration(c.random.Int64N(int64(2 * time.Millisecond))))
		return
	}
	ctx, cancel := context.WithTimeout(c.ctx, resendInterval)
	defer cancel()
	// Turns only provide fairness, so an error does not matter.
	_, _ = c.o.Store.Commit(ctx, store.Txn{Ops: []store.Op{{Key: store.Key(record.TurnKey(c.id)), Value: []byte{}}}})
}

// awaitTurns lets the servers that have asked for a turn write first.
func (c *Committer) awaitTurns() {
	turns := c.o.Replica.Turns(c.id)
	if len(turns) == 0 {
		return
	}
	h, _ := c.Head()
	ctx, cancel := context.WithTimeout(c.ctx, min(max(turnTimeout, turnCommits*c.pace.last), resendInterval))
	defer cancel()
	_ = c.o.Replica.WaitZxid(ctx, h.Zxid+1)
	c.servedTurns = turns // the next record ends these turns
}
