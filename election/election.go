package election

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/detect"
)

// Election is a candidate for the office of a cluster's active master.
type Election struct {
	o      Options
	parent string // Options.Parent as it was given

	ctx     context.Context // until Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	seat    chan struct{} // size 1; who campaigns, is in office, or cleans up after either, has it

	mu          sync.Mutex
	campaigning bool
	term        *Term // the last one, nil while it campaigns
	closed      bool
}

// New returns a candidate that does not campaign yet. It sends nothing. The error
// matches ErrOptions.
func New(o Options) (*Election, error) {
	parent := o.Parent
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	e := &Election{o: o, parent: parent, seat: make(chan struct{}, 1)}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	return e, nil
}

// Close ends a campaign, resigns if in office, and waits until that is done, or for half a
// session timeout, 5 s at most, if the quorum or etcd does not answer; for a second and a
// half if there was no connection for some seconds before. End the session then, which
// takes what is left. The Client stays open.
func (e *Election) Close() {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.cancel()
	e.running.Wait()
}

// Campaign registers as a backup master, waits for its turn, takes office when
// nobody else is in it, and takes the backup's znode away again. It waits as long
// as ctx lasts, over breaks of the connection. The term does not end with ctx: Resign,
// or Close, ends it.
//
// After an error the candidate has withdrawn, or does so in the background as
// soon as the quorum can be reached; a following Campaign waits for that. The
// error is that of ctx, or matches ErrSession, ErrClosed, ErrBusy, ErrHBase or
// ErrForeignEtcd, or is what the quorum or etcd refuses with, such as
// zk.ErrNoAuth.
func (e *Election) Campaign(ctx context.Context) (*Term, error) {
	if err := e.begin(); err != nil {
		return nil, fmt.Errorf("election: campaign for %s: %w", e.o.master(), err)
	}
	t, err := e.campaign(ctx)
	e.end(t)
	if err != nil {
		return nil, fmt.Errorf("election: campaign for %s: %w", e.o.master(), err)
	}
	return t, nil
}

func (e *Election) campaign(ctx context.Context) (*Term, error) {
	ctx, stop := e.bound(ctx)
	defer stop()
	select {
	case e.seat <- struct{}{}:
	case <-ctx.Done():
		e.running.Done()
		return nil, context.Cause(ctx)
	}
	c := &candidacy{Options: e.o, queue: e.o.queue(), data: e.o.data(), unnamed: e.parent == ""}
	var t *Term
	hbase, stopWatching, err := detect.Watch(ctx, e.o.Client, e.parent)
	if err == nil {
		var withdraw context.CancelCauseFunc
		ctx, withdraw = context.WithCancelCause(ctx)
		defer withdraw(nil)
		defer context.AfterFunc(hbase, func() { withdraw(ErrHBase) })()
		t, err = c.run(ctx)
	}
	if err != nil {
		err = e.why(ctx, err)
	}
	go func() { // Close waits for running
		defer e.running.Done()
		if err == nil {
			t.hold(e.ctx, hbase)
			t.awaitHolder(e.ctx)
		}
		stopWatching()
		left := e.cleanUp(c)
		<-e.seat
		if err == nil {
			t.left = left
			close(t.over)
		}
	}()
	return t, err
}

// begin begins a campaign. Whoever has seen a term end may do so at once.
func (e *Election) begin() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.closed:
		return ErrClosed
	case e.campaigning, e.term != nil && e.term.Reason() == nil:
		return ErrBusy
	case e.term != nil:
		e.term.release()
	}
	e.campaigning, e.term = true, nil
	e.running.Add(1)
	return nil
}

// end ends a campaign that won t, nil if it failed.
func (e *Election) end(t *Term) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.campaigning, e.term = false, t
}

// bound ends ctx with the session and with Close too.
func (e *Election) bound(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	session := e.o.Client.Context()
	stops := []func() bool{
		context.AfterFunc(session, func() { cancel(sessionEnded(session)) }),
		context.AfterFunc(e.ctx, func() { cancel(ErrClosed) }),
	}
	return ctx, func() {
		for _, stop := range stops {
			stop()
		}
		cancel(nil)
	}
}

// why tells what err comes from, where ctx is what bound returned.
func (e *Election) why(ctx context.Context, err error) error {
	session := e.o.Client.Context()
	switch {
	case session.Err() != nil:
		return sessionEnded(session)
	case ctx.Err() != nil && !errors.Is(err, context.Cause(ctx)): // else it says what was waited for
		return context.Cause(ctx)
	}
	return err
}

func sessionEnded(session context.Context) error {
	return fmt.Errorf("%w: %w", ErrSession, context.Cause(session))
}

// goodbye is how long Close waits for a quorum, or an etcd, that does not answer.
const goodbye = 5 * time.Second

// cleanUp removes what a candidacy has left behind, for as long as the session
// lives and, after Close, as long as that says. The error says that the znode may be
// there until the session ends.
func (e *Election) cleanUp(c *candidacy) error {
	session := e.o.Client.Context()
	ctx, cancel := context.WithCancel(session)
	defer cancel()
	defer context.AfterFunc(e.ctx, func() {
		limited, stop := context.WithTimeout(ctx, min(e.o.Client.Timeout()/2, goodbye))
		defer stop()
		farewell, stop := e.o.Client.Farewell(limited)
		defer stop()
		<-farewell.Done()
		cancel()
	})()
	var err error
	for range attempts(ctx) {
		if err = c.cleanUp(ctx); err == nil {
			return nil
		}
		e.o.Log.Debug().Err(err).Str("master", e.o.master()).Msg("cannot withdraw yet")
	}
	if session.Err() == nil {
		return err
	}
	// The znodes went with the session, and the place in the queue would stay for a while.
	if err := c.leaveQueue(context.WithoutCancel(ctx)); err != nil {
		e.o.Log.Debug().Err(err).Str("master", e.o.master()).Msg("the place in the queue stays until its lease ends")
	}
	return nil
}
