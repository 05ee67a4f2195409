package commit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file forwards writes to the writer, and decides when this server takes over instead: when the writer is
// unreachable or has stalled, or when this server is better placed.

// Relay connects to the other servers that share the store.
type Relay interface {
	// Dial connects the Committer whose ID is from to the writer named in to. It fails if a different server answers,
	// or if the writer's term has ended.
	Dial(ctx context.Context, from string, to record.Head) (Link, error)
}

// Link is a connection to the writer. Only one goroutine may use it.
type Link interface {
	// Send forwards writes. With no writes, it announces that this server serves clients. After an error, some of the
	// writes may still have arrived.
	Send(writes []*Write) error
	// Done is closed when the connection has ended, and Err returns the reason.
	Done() <-chan struct{}
	Err() error
	Close()
}

const (
	// maxForwarded limits the writes that are forwarded and not yet answered.
	maxForwarded = QueueSize
	// dialTimeout limits Relay.Dial.
	dialTimeout = time.Second
	// stallTimeout is how long the writer may make no progress before this server checks whether the store answers.
	stallTimeout = time.Second
	// takeOverDelay is how long Options.ShouldWrite must stay true before this server takes over.
	takeOverDelay = 5 * time.Second
)

// usesRelay reports whether the Committer can forward writes to other servers, and they to it.
func (c *Committer) usesRelay() bool { return c.o.Relay != nil && c.o.Address != "" }

// isPreferredWriter reports whether this server is better placed to be the writer than any other.
func (c *Committer) isPreferredWriter() bool { return c.o.ShouldWrite != nil && c.o.ShouldWrite() }

// Head returns the head of the last record, and whether this server wrote it.
func (c *Committer) Head() (h record.Head, me bool) {
	c.o.Replica.View(func(v *replica.View) { h, _ = v.Head() })
	return h, h.Writer.ID == c.id
}

// Announce notifies the writer that this server serves clients. It reports whether this server's role is settled: it is
// the writer, or is connected to the writer and does not intend to take over. Otherwise its next write settles the
// role.
func (c *Committer) Announce() (settled bool) {
	if _, me := c.Head(); me {
		return true
	}
	if !c.linked.Load() || c.isPreferredWriter() {
		return false
	}
	c.announcing.Store(true)
	c.queue.wake()
	return true
}

// forwardTo returns the writer to forward the waiting writes to, if there is one. A write that was already forwarded to
// that writer and is still unanswered must not be forwarded again, or it might be performed twice. This server writes
// it instead, with a record that ends the writer's term.
func (c *Committer) forwardTo() (record.Head, bool) {
	if !c.usesRelay() || c.ctx.Err() != nil || c.o.Replica.Source() != nil {
		return record.Head{}, false
	}
	h, me := c.Head()
	if !me && c.lastNumber > 0 && h.Writer.Address == c.o.Address && !c.sameAddressLogged {
		c.sameAddressLogged = true
		c.o.Log.Warn().Str("address", c.o.Address).Str("hint", "give each server a --relay-advertise of its own").
			Msg("another server has the same address as this one, so each writes to the store itself")
	}
	if me || h.Writer.Address == "" || c.avoided.covers(h) || c.shouldTakeOver() {
		return h, false
	}
	return h, !slices.ContainsFunc(c.waiting, func(w *Write) bool {
		return w.forwardedInTerm == h.Term && !w.answered.Load()
	})
}

// errSameAddress means that the writer is this server's own process from before a restart, or another server with the
// same --relay-advertise.
var errSameAddress = errors.New("commit: it has the address of this server (--relay-listen, --relay-advertise)")

// forward sends waiting and new writes to the writer until its term ends or it fails. Writes that it has not performed
// by then return to c.waiting.
func (c *Committer) forward(to record.Head) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(c.ctx, dialTimeout)
	var link Link
	err := errSameAddress
	if to.Writer.Address != c.o.Address {
		link, err = c.o.Relay.Dial(ctx, c.id, to)
	}
	cancel()
	if err != nil {
		if c.ctx.Err() == nil {
			c.avoided.add(to, time.Since(began))
			c.logUnreachable(to, err)
		}
		return
	}
	c.avoided = avoidedWriter{}
	c.linked.Store(true)
	defer c.linked.Store(false)
	c.applier.startTerm(to.Term)
	c.o.Log.Info().Str("address", to.Writer.Address).Msg("another server is now the writer")
	err = c.forwardOver(link, to)
	link.Close()
	if err != nil {
		c.avoided.add(to, 0)
		c.o.Log.Info().Err(err).Str("address", to.Writer.Address).Msg("no longer forwarding writes")
	}
	c.waiting = append(c.applier.unanswered(), c.waiting...)
	c.queue.setHeld(len(c.waiting))
}

// logUnreachable logs why a writer cannot be reached. A writer that has exited, such as this server before a restart,
// deserves no warning: another server takes its place.
func (c *Committer) logUnreachable(to record.Head, err error) {
	if errors.Is(err, errSameAddress) || errors.Is(err, syscall.ECONNREFUSED) {
		c.o.Log.Info().Str("address", to.Writer.Address).Msg("the writer has stopped")
		return
	}
	c.o.Log.Warn().Err(err).Str("address", to.Writer.Address).Msg("cannot reach the writer")
}

// forwardOver forwards writes over link until it has to stop, and returns the reason. It returns nil if the term has
// ended, this server should take over, or the Committer is closing.
func (c *Committer) forwardOver(link Link, to record.Head) error {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	c.stall = stallDetector{progressAt: time.Now()}
	for {
		open := c.takeWaiting(1)
		taken := len(c.waiting)
		c.pruneWaiting()
		forwarded, completed := c.applier.count()
		switch now, _ := c.Head(); {
		case c.ctx.Err() != nil, now.Term != to.Term, c.shouldTakeOver(), !open && taken == 0 && forwarded == 0:
			return nil
		case c.stalled(forwarded, completed):
			return errStalled
		}
		if c.announcing.Swap(false) {
			if err := link.Send(nil); err != nil {
				return err
			}
		}
		if n := min(len(c.waiting), maxForwarded-forwarded); n > 0 {
			writes := c.waiting[:n]
			c.applier.forward(writes)
			err := link.Send(writes)
			c.dropWaiting(n)
			if err != nil {
				return err
			}
			continue
		}
		if len(c.waiting) < taken {
			continue // the queue wakes this goroutine only after a take that returned nothing
		}
		select {
		case <-c.queue.awake:
		case <-ticker.C:
			c.expire(c.applier.unanswered(), store.ErrUnknown)
			c.expire(c.waiting, store.ErrUnavailable)
		case <-link.Done():
			return link.Err()
		}
	}
}

// shouldTakeOver reports whether this server should replace the current writer.
func (c *Committer) shouldTakeOver() bool {
	switch {
	case c.leaving.Load(), c.takingOver.Load():
		return true
	case !c.isPreferredWriter():
		c.preferredSince = time.Time{}
	case c.preferredSince.IsZero():
		c.preferredSince = time.Now()
	default:
		return time.Since(c.preferredSince) >= takeOverDelay
	}
	return false
}

// errStalled means that the writer cannot reach the store, or makes no progress for another reason.
var errStalled = fmt.Errorf("%w: the store answers, but the writer does not", store.ErrUnavailable)

// stallDetector holds the state for detecting a writer that makes no progress although the store answers.
type stallDetector struct {
	completed    int       // the number of completed writes at the last check
	progressAt   time.Time // when a write last completed, or none was outstanding
	probedAt     time.Time // when the store was last probed
	storeUpSince time.Time // since when the store has answered the probes, or zero
}

// stalled reports whether the writer has made no progress for a second, and then for another second in which the store
// answered. Until then, both servers may just be waiting for etcd to elect a leader. If this server's disk is slow, the
// writer's may be slow too, so the writer gets more time.
func (c *Committer) stalled(forwarded, completed int) bool {
	s := &c.stall
	if forwarded == 0 || completed != s.completed {
		*s = stallDetector{completed: completed, progressAt: time.Now()}
	}
	if time.Since(s.progressAt) < stallTimeout || time.Since(s.probedAt) < stallTimeout/4 {
		return false
	}
	s.probedAt = time.Now()
	ctx, cancel := context.WithTimeout(c.ctx, stallTimeout/2)
	defer cancel()
	switch _, err := c.o.Store.Sync(ctx); {
	case err != nil:
		s.storeUpSince = time.Time{}
	case s.storeUpSince.IsZero():
		s.storeUpSince = s.probedAt
	}
	return !s.storeUpSince.IsZero() && time.Since(s.storeUpSince) >= c.stretchTimeout(stallTimeout)
}

const (
	minAvoidInterval = 50 * time.Millisecond
	avoidInterval    = 10 * time.Second
	// avoidFactor keeps the time that writes wait for failing dials to about a tenth.
	avoidFactor = 10
)

// avoidedWriter names a writer to which this server does not forward for a while. The zero value names none.
//
// The term in which the writer failed is avoided for avoidInterval. Its later terms are avoided only briefly at first,
// because a connection also fails when its term has just ended. Two servers that take over at the same moment would
// otherwise avoid each other, and compete for the store.
type avoidedWriter struct {
	head     record.Head
	since    time.Time
	interval time.Duration // for later terms
}

// add records that the writer in h has failed, after a dial that took cost.
func (a *avoidedWriter) add(h record.Head, cost time.Duration) {
	*a = avoidedWriter{h, time.Now(), min(max(minAvoidInterval, 2*a.interval, avoidFactor*cost), avoidInterval)}
}

// covers reports whether the writer in h is avoided now.
func (a *avoidedWriter) covers(h record.Head) bool {
	switch {
	case h.Writer.ID != a.head.Writer.ID:
		return false
	case h.Term == a.head.Term:
		return time.Since(a.since) < avoidInterval
	}
	return time.Since(a.since) < a.interval
}
