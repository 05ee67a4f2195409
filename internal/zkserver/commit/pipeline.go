package commit

import (
	"context"
	"errors"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file keeps up to maxFlights batches in flight. The run goroutine proposes them and handles the replies in order.
// The commitAll goroutines each send one transaction until the store reports its outcome.

// maxFlights limits the batches in flight.
const maxFlights = 8

// send puts b in flight, after the batches that already are.
func (c *Committer) send(b *batch) {
	c.buildTxn(b)
	c.applier.track(b)
	c.inFlight += len(b.writes)
	c.queue.setHeld(len(c.waiting) - c.inFlight)
	c.flights = append(c.flights, b)
	c.proposeNext(b.rev)
}

// proposeNext proposes the oldest batch in flight that has no current proposal. rev is the revision of its predecessor,
// or a guess if that is still in flight. A wrong guess only causes a conflict.
func (c *Committer) proposeNext(rev store.Revision) {
	b := c.flights[c.proposed]
	b.txn.Compares = []store.Compare{{Key: record.HeadKey, ModRevision: rev, Value: b.head.Append(nil)}}
	b.early, b.expected = c.proposed > 0, rev+1
	if !b.early {
		b.expected = max(rev, c.o.Replica.Revision()) + 1
	}
	c.propose(b, c.flights[:c.proposed])
	c.proposed++
}

// awaitFlights handles the store's replies, oldest first, until no batch is in flight. Meanwhile it plans and sends
// further batches.
func (c *Committer) awaitFlights() {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for c.next = nil; len(c.flights) > 0; {
		if c.proposed == 0 {
			var rev store.Revision
			c.o.Replica.View(func(v *replica.View) { _, rev = v.Head() })
			c.proposeNext(rev)
		}
		due := c.sendEarly()
		select {
		case r := <-c.flights[0].replied:
			c.handleReply(r)
		case <-due:
		case <-c.queue.awake:
		case <-ticker.C:
			c.expire(c.waiting[:c.inFlight], store.ErrUnknown)
			c.expire(c.waiting[c.inFlight:], store.ErrUnavailable)
		}
	}
}

// sendEarly sends batches whose predecessors are still in flight, as fast as the pace allows. If one has to wait, the
// returned channel fires when it is due. Full batches do not overlap, because bandwidth limits them.
func (c *Committer) sendEarly() (due <-chan time.Time) {
	gap := c.pace.next(len(c.waiting), c.isPreferredWriter(), false).overlap
	for gap > 0 && c.proposed < maxFlights {
		c.yieldForWrites()
		last, again := c.flights[c.proposed-1], c.proposed < len(c.flights)
		fresh := c.planNext() && len(c.next.tree.Txns()) > 0 && !c.next.full && !last.full
		switch wait := gap - time.Since(last.sentAt); {
		case !fresh && !again:
			return nil
		case wait > 0:
			return time.After(wait)
		case again:
			c.proposeNext(last.expected)
		default:
			c.sendNext(last.expected, c.flights)
		}
	}
	c.takeWaiting(planChunkWrites)
	c.planNext()
	return nil
}

// planNext plans new writes into c.next, as if the batches in flight were committed, and reports whether c.next can be
// sent. It does not plan after a conflict, while a session is blocked or the journal is in use, or after a batch that
// changes nothing or is the last record.
func (c *Committer) planNext() bool {
	last := c.flights[len(c.flights)-1]
	if c.conflicts > 0 || !c.blocked.empty() || len(last.record.Txns) == 0 || last.isFinal || c.useJournal() {
		c.next = nil
		return false
	}
	if c.next == nil {
		c.next = &batch{}
	}
	c.plan(c.next, c.waiting[c.inFlight:])
	return c.sendable(c.next) && len(c.o.Replica.Turns(c.id)) == 0
}

// sendNext sends c.next, whose predecessor has the revision rev. The replica does not show the unapplied batches yet,
// so only one of them may carry a checkpoint.
func (c *Committer) sendNext(rev store.Revision, unapplied []*batch) {
	c.next.rev = rev
	c.next.checkpoint = !slices.ContainsFunc(unapplied, func(b *batch) bool { return b.checkpoint })
	c.send(c.next)
	c.next = nil
}

// handleReply handles the store's reply to the oldest batch in flight.
func (c *Committer) handleReply(r reply) {
	defer c.o.Flush()
	b := c.flights[0]
	switch {
	case r.err != nil && b.early:
		// b may only have overtaken its predecessor, and another copy of it may still be stored. So the same records
		// are proposed again, and their writes are not planned again.
		c.counts.retries.Add(1)
		c.proposed = 0
	case r.err != nil:
		c.handleStoreError(b, r)
	case len(b.record.Txns) > 0:
		c.handleStored(b, r)
	default:
		c.handleUnchanged(b, r)
	}
}

// handleUnchanged answers the writes of a batch that changes nothing. If clients may already have seen a newer record,
// the writes are planned again.
func (c *Committer) handleUnchanged(b *batch, r reply) {
	answered := c.applier.answerUnchanged(b)
	if !answered {
		c.dropFlights()
		return
	}
	c.removeOldest()
	c.completeBatch(b, r)
}

// handleStored answers the writes of b. If b was the only batch in flight, it first sends the next one, unless that
// should wait for the clients of b.
func (c *Committer) handleStored(b *batch, r reply) {
	etcd := c.etcd.Load()
	c.pace.observe(r.took)
	c.pace.flush, c.pace.distance = etcd.flush(), etcd.distance()
	c.journal.registered = b.journal // the next batch builds on this
	c.takeWaiting(planChunkWrites)
	hurry := b.full || c.leaving.Load() || c.takingOver.Load()
	expected, wait := 0, c.pace.next(len(c.waiting), c.isPreferredWriter(), hurry).wait
	if len(c.flights) == 1 && wait > 0 {
		expected = c.busySessions.recordAnswers(b.writes, time.Now(), wait)
	}
	ready := expected == 0 && c.planNext()
	c.removeOldest()
	if ready && len(c.flights) == 0 {
		c.sendNext(r.rev, []*batch{b})
	}
	c.applier.applyCommitted(b, r.rev)
	c.completeBatch(b, r)
	if expected > 0 {
		c.o.Flush()
		c.awaitExpectedWrites(expected, b.answeredAt, wait)
	}
}

// awaitExpectedWrites returns once the expected number of writes have arrived since some clients were answered, or
// after limit. If the store's watch has answered them, their next writes may already be waiting.
func (c *Committer) awaitExpectedWrites(expected int, answered time.Time, limit time.Duration) {
	older := sort.Search(len(c.waiting), func(i int) bool { return !c.waiting[i].submittedAt.Before(answered) })
	n, timeout := min(older+expected, c.batchLimit), time.After(limit)
	for {
		open := c.takeWaiting(n - len(c.waiting))
		if !open || len(c.waiting) >= n {
			return
		}
		select {
		case <-c.queue.awake:
		case <-timeout:
			return
		}
	}
}

func (c *Committer) removeOldest() {
	c.flights, c.proposed = slices.Delete(c.flights, 0, 1), c.proposed-1
}

// dropFlights gives up the batches in flight, and returns their writes, which are waiting again.
func (c *Committer) dropFlights() []*Write {
	for _, b := range c.flights {
		c.applier.forget(b)
	}
	writes := c.waiting[:c.inFlight]
	c.flights, c.proposed, c.inFlight = nil, 0, 0
	return writes
}

const (
	// resendInterval is the least time to wait for the store before sending a transaction again.
	resendInterval = 2 * time.Second
	// takeOverInterval replaces it for the first record of a term. What has broken the link to the last writer has
	// often broken raft's links, too, and raft then drops proposals.
	takeOverInterval = resendInterval / 4
	// minRetryDelay and maxRetryDelay bound the delay between two attempts.
	minRetryDelay = 10 * time.Millisecond
	maxRetryDelay = 200 * time.Millisecond
)

// proposal is a transaction for the goroutines that wait for the store.
type proposal struct {
	txn     store.Txn
	after   []store.Txn // the transactions in flight on which txn builds
	replied chan reply  // capacity 1
	resend  time.Duration
	wake    bool // run does not wait for the reply
}

// propose passes the transaction of b to commitAll. The reply arrives in b.replied.
func (c *Committer) propose(b *batch, after []*batch) {
	b.sentAt, b.replied = time.Now(), make(chan reply, 1)
	p := proposal{txn: b.txn, replied: b.replied, resend: max(resendInterval, 2*c.pace.last), wake: b.transfer}
	if b.beginsTerm {
		p.resend = takeOverInterval
	}
	p.resend = c.stretchTimeout(p.resend)
	for _, earlier := range after {
		p.after = append(p.after, earlier.txn)
	}
	c.outbox <- p
}

// commitAll commits proposals to the store, until run ends.
func (c *Committer) commitAll() {
	for p := range c.outbox {
		began := time.Now()
		r := c.commit(checksum.After(c.ctx, p.after), p.txn, p.resend)
		r.took = time.Since(began)
		p.replied <- r
		if p.wake {
			c.queue.wake()
		}
	}
}

// commit sends txn until the store reports its outcome. That is safe because the same transaction cannot succeed twice.
// A conflict may mean that an earlier attempt succeeded.
func (c *Committer) commit(ctx context.Context, txn store.Txn, resend time.Duration) reply {
	var sent atomic.Bool
	send := func(ctx context.Context) (store.Revision, error) {
		again := sent.Swap(true)
		if again {
			c.counts.retries.Add(1)
		}
		return c.o.Store.Commit(ctx, txn)
	}
	for delay := minRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		limited, cancel := context.WithTimeout(ctx, timeouts.Silence+c.Slack())
		rev, err := timeouts.Hedge(limited, resend, undecided, send)
		cancel()
		if !undecided(err) || ctx.Err() != nil {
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
