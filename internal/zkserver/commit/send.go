package commit

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/shim/store"
)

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
	b.sent, b.replied = time.Now(), make(chan reply, 1)
	p := proposal{txn: b.txn, replied: b.replied, resend: max(resendInterval, 2*c.pace.last), wake: b.transfer}
	if b.beginsTerm {
		p.resend = takeOverInterval
	}
	p.resend = c.stretch(p.resend)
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
