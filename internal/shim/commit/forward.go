package commit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// Relay reaches the other servers of the same store.
type Relay interface {
	// Dial connects the Committer with the ID from to the writer that to names, and fails if
	// another one answers, or one whose term has ended.
	Dial(ctx context.Context, from string, to record.Head) (Link, error)
}

// Link is a connection to the server that writes for all. One goroutine uses it.
type Link interface {
	// Send forwards writes. Without any it says that this server serves. After an error some
	// may have arrived.
	Send(writes []*Write) error
	// Done is closed when the connection has ended, and Err says why.
	Done() <-chan struct{}
	Err() error
	Close()
}

const (
	// window is how many writes may be forwarded and not answered.
	window = QueueSize
	// dialTime bounds a Dial.
	dialTime = time.Second
	// stallTime is how long the writer may not get on before it is asked whether the store does.
	stallTime = time.Second
	// avoidTime is for how long a server that could not be reached, or was of no use, is not
	// asked again.
	avoidTime = 10 * time.Second
	// takeOverAfter is for how long a server has to be better placed before it takes over.
	takeOverAfter = 5 * time.Second
)

// avoided is a server that is not asked.
type avoided struct {
	id    string
	until time.Time
}

func (c *Committer) avoid(id string) { c.avoided = avoided{id, time.Now().Add(avoidTime)} }

// relays reports whether the Committer asks others, and they may ask it.
func (c *Committer) relays() bool { return c.o.Relay != nil && c.o.Address != "" }

// Head returns that of the last record, and whether this server has written it.
func (c *Committer) Head() (h record.Head, me bool) {
	c.o.Replica.View(func(v *replica.View) { h, _ = v.Head() })
	return h, h.Writer.ID == c.id
}

// Announce tells the server that writes for all that this one serves. It reports whether this
// one has its place: it is that one, or is connected to it. Else it gets its place with its next
// write.
func (c *Committer) Announce() (placed bool) {
	if _, me := c.Head(); me {
		return true
	}
	if !c.linked.Load() || c.o.Prefers != nil && c.o.Prefers() {
		return false
	}
	c.announces.Store(true)
	c.queue.wake()
	return true
}

// forwardTo returns the writer that the writes are to be forwarded to, if there is one. What was
// forwarded to it before, and not answered, is done by this server, whose record ends its term: it
// might do that twice.
func (c *Committer) forwardTo() (record.Head, bool) {
	if !c.relays() || c.ctx.Err() != nil || c.o.Replica.Source() != nil {
		return record.Head{}, false
	}
	h, me := c.Head()
	if !me && c.number > 0 && h.Writer.Address == c.o.Address && !c.sameAddress {
		c.sameAddress = true
		c.o.Log.Warn().Str("address", c.o.Address).Str("hint", "give each server a --relay-advertise of its own").
			Msg("another server has the address of this one: each writes by itself")
	}
	if me || h.Writer.Address == "" || c.avoided.id == h.Writer.ID && time.Now().Before(c.avoided.until) || c.shouldTakeOver() {
		return h, false
	}
	return h, !slices.ContainsFunc(c.waiting, func(w *Write) bool { return w.forwarded == h.Term && !w.answered.Load() })
}

// errSameAddress: who writes for all was this server before it was started again, or is
// one with the same --relay-advertise.
var errSameAddress = errors.New("commit: it has the address of this server (--relay-listen, --relay-advertise)")

// forward forwards the waiting writes, and those that come, to the writer of a term until that
// ends, or it is of no use. What it has not done by then waits again.
func (c *Committer) forward(to record.Head) {
	ctx, cancel := context.WithTimeout(c.ctx, dialTime)
	var link Link
	err := errSameAddress
	if to.Writer.Address != c.o.Address {
		link, err = c.o.Relay.Dial(ctx, c.id, to)
	}
	cancel()
	if err != nil {
		if c.ctx.Err() == nil {
			c.writerUnreachable(to, err)
		}
		return
	}
	c.avoided = avoided{}
	c.linked.Store(true)
	defer c.linked.Store(false)
	c.applier.startTerm(to.Term)
	c.o.Log.Info().Str("address", to.Writer.Address).Msg("another server writes for all")
	err = c.forwardOver(link, to)
	link.Close()
	if err != nil {
		c.avoid(to.Writer.ID)
		c.o.Log.Info().Err(err).Str("address", to.Writer.Address).Msg("no longer handing writes over")
	}
	c.waiting = append(c.applier.unanswered(), c.waiting...)
	c.queue.hold(len(c.waiting))
}

// writerUnreachable notes that the writer cannot be asked. A server that has ended, as this one
// before a restart, is no trouble: the next one takes its place.
func (c *Committer) writerUnreachable(to record.Head, err error) {
	c.avoid(to.Writer.ID)
	if errors.Is(err, errSameAddress) || errors.Is(err, syscall.ECONNREFUSED) {
		c.o.Log.Info().Str("address", to.Writer.Address).Msg("who wrote for all has ended")
		return
	}
	c.o.Log.Warn().Err(err).Str("address", to.Writer.Address).Msg("who writes for all cannot be reached")
}

// forwardOver forwards writes until that has to end, and returns why; nil: another one writes by now,
// or is to.
func (c *Committer) forwardOver(link Link, to record.Head) error {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	c.stall = stall{progress: time.Now()}
	for {
		open := c.takeWaiting(1)
		taken := len(c.waiting)
		c.refuse()
		forwarded, done := c.applier.count()
		switch now, _ := c.Head(); {
		case c.ctx.Err() != nil, now.Term != to.Term, c.shouldTakeOver(), !open && taken == 0 && forwarded == 0:
			return nil
		case c.stalled(forwarded, done):
			return errStalled
		}
		if c.announces.Swap(false) {
			if err := link.Send(nil); err != nil {
				return err
			}
		}
		if n := min(len(c.waiting), window-forwarded); n > 0 {
			writes := c.waiting[:n]
			c.applier.forward(writes)
			err := link.Send(writes)
			c.done(n)
			if err != nil {
				return err
			}
			continue
		}
		if len(c.waiting) < taken {
			continue // only a take that gets nothing makes the queue wake us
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

// shouldTakeOver reports whether this server is to write for all instead of another.
func (c *Committer) shouldTakeOver() bool {
	switch {
	case c.leaving.Load(), c.insisting.Load():
		return true
	case c.o.Prefers == nil || !c.o.Prefers():
		c.preferred = time.Time{}
	case c.preferred.IsZero():
		c.preferred = time.Now()
	default:
		return time.Since(c.preferred) >= takeOverAfter
	}
	return false
}

// errStalled: the writer cannot reach the store, or does not get on.
var errStalled = fmt.Errorf("%w: the store answers, who writes for all does not", store.ErrUnavailable)

// stall is what is known of a writer that does nothing while the store answers.
type stall struct {
	done     int       // writes, by the last look
	progress time.Time // when the last of them was done, or there was none to do
	asked    time.Time // the store, last
	since    time.Time // when it has answered; zero: it does not
}

// stalled reports whether the store has answered for a second at least, after one
// in which the writer did nothing. Before, a new leader may be what both wait for.
func (c *Committer) stalled(forwarded, done int) bool {
	s := &c.stall
	if forwarded == 0 || done != s.done {
		*s = stall{done: done, progress: time.Now()}
	}
	if time.Since(s.progress) < stallTime || time.Since(s.asked) < stallTime/4 {
		return false
	}
	s.asked = time.Now()
	ctx, cancel := context.WithTimeout(c.ctx, stallTime/2)
	defer cancel()
	switch _, err := c.o.Store.Sync(ctx); {
	case err != nil:
		s.since = time.Time{}
	case s.since.IsZero():
		s.since = s.asked
	}
	return !s.since.IsZero() && time.Since(s.since) >= stallTime
}
