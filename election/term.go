package election

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// Term is a candidate's time in office. It ends once, and for good.
type Term struct {
	c     *candidacy
	epoch int64
	fence []clientv3.Cmp

	ctx  context.Context
	lose context.CancelCauseFunc // the first call counts
	over chan struct{}           // closed when the znode is gone as well, or was given up
	left error                   // why it was given up, set before over is closed

	release func()          // says that the holder has stopped
	busy    context.Context // ends with release

	mu    sync.Mutex
	heard time.Time // the session lives for its timeout from here on
}

func newTerm(c *candidacy, s zkclient.Observation) *Term {
	t := &Term{c: c, epoch: s.Stat.Czxid, heard: s.Asked, over: make(chan struct{})}
	t.ctx, t.lose = context.WithCancelCause(context.Background())
	t.busy, t.release = context.WithCancel(context.Background())
	return t
}

// Epoch is the transaction that made the znode, its czxid. It is higher than that
// of any term before, those of Java masters included, except after some restores
// (see the package's promises).
func (t *Term) Epoch() int64 { return t.epoch }

// Parent is the znode under which the candidate has campaigned.
func (t *Term) Parent() string { return t.c.Parent }

// Lost is closed when the term has ended; Reason says why.
func (t *Term) Lost() <-chan struct{} { return t.ctx.Done() }

// Reason is nil during the term, and then matches one of ErrResigned, ErrDeposed,
// ErrSession, ErrDoubt and ErrHBase.
func (t *Term) Reason() error { return context.Cause(t.ctx) }

// Context ends with the term; its cause is the Reason. What the master does may
// run under it.
func (t *Term) Context() context.Context { return t.ctx }

// Deadline returns the time until which no other candidate can lead, even if the quorum never answers again. That does
// not hold if somebody deletes the znode or ends the session early. Each answer of the quorum extends the deadline, and
// the term asks six times per session timeout. Ignore it once the term has ended. It uses the monotonic clock, which
// may stand still while the machine is suspended; Fence does not depend on that clock.
func (t *Term) Deadline() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.heard.Add(t.c.Client.Timeout() - t.c.margin())
}

func (t *Term) confirm(asked time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard = asked
}

// Fence returns the compares to add to a Txn on Options.Etcd. The Txn then
// succeeds only if the znode of this very term is there in the same revision: a
// master who was deposed, and may not know it, cannot write. The error is
// ErrNoFence without an etcd.
//
// There is one: etcd has a key for each master in office, which comes and goes with
// the znode (see docs/design/go-programs.md#the-fence).
func (t *Term) Fence() ([]clientv3.Cmp, error) {
	if t.fence == nil {
		return nil, ErrNoFence
	}
	return slices.Clone(t.fence), nil
}

// Resign ends the term and deletes the znode, if it is still the term's own, so
// that the next candidate takes over at once. It returns when that is done, or
// with ctx's error while it goes on in the background. The term has ended when
// Resign is called, whatever it returns; an error says that the znode may be there
// until the session ends.
func (t *Term) Resign(ctx context.Context) error {
	t.lose(ErrResigned)
	t.release()
	select {
	case <-t.over:
		return t.left
	case <-ctx.Done():
		return ctx.Err()
	}
}

// hold returns when the term has ended. closing is the Election's life, and hbase ends when HBase starts.
func (t *Term) hold(closing, hbase context.Context) {
	defer context.AfterFunc(hbase, func() { t.lose(ErrHBase) })()
	session := t.c.Client.Context()
	defer context.AfterFunc(session, func() { t.lose(sessionEnded(session)) })()
	defer context.AfterFunc(closing, func() {
		if session.Err() != nil { // who closes because of that has not resigned
			t.lose(sessionEnded(session))
		}
		t.lose(ErrResigned)
	})()
	doubt := time.AfterFunc(time.Until(t.Deadline()), func() {
		if !time.Now().Before(t.Deadline()) { // else it was moved just now
			t.lose(ErrDoubt)
		}
	})
	defer doubt.Stop()
	for s, err := range zkclient.WatchWhileHeld(t.ctx, t.c.Client, t.c.master(), t.epoch, nil) {
		if err != nil {
			continue
		}
		t.confirm(s.Asked)
		doubt.Reset(time.Until(t.Deadline()))
		if err := t.c.leaveBackups(t.ctx); err != nil {
			t.c.Log.Debug().Err(err).Str("master", t.c.master()).Msg(
				"cannot leave the queue or delete the backup znode; will retry")
		}
	}
	t.lose(ErrDeposed) // unless it had ended before
}

// awaitHolder gives a holder in doubt its margin to stop, even if the quorum answers again. closing is the Election's
// life.
func (t *Term) awaitHolder(closing context.Context) {
	if errors.Is(t.Reason(), ErrDoubt) {
		defer context.AfterFunc(closing, t.release)()
		_ = timeouts.Sleep(t.busy, t.c.margin()) // it is over either way
	}
}
