package hquorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"weak"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

// Session starts a session. Each master and each region server needs its own. It ends when it or the Quorum is closed,
// or when it expires; then start another one. While etcd is unreachable, Session waits, and so do the requests of a
// session. The error is ctx's, wrapping that of Health, or ErrClosed.
func (q *Quorum) Session(ctx context.Context) (*quorum.Session, error) {
	if q.Err() != nil {
		return nil, q.Err()
	}
	s, err := quorum.Connect(ctx, quorum.Options{Dial: q.dial, Timeout: q.o.SessionTimeout, Log: q.o.Log})
	if err != nil {
		return nil, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		defer s.Close()
		return nil, ErrClosed
	}
	q.sessions[s] = closers{}
	q.ending.Add(1)
	context.AfterFunc(s.Context(), func() {
		defer q.ending.Done()
		q.closeSession(s)
	})
	return s, nil
}

// dial connects a session to the server. It fails while etcd is unavailable, because the server cannot create sessions
// then.
func (q *Quorum) dial(ctx context.Context) (net.Conn, error) {
	if err := q.Health(); err != nil {
		return nil, err
	}
	return q.server.Dial(ctx)
}

// Election creates a candidate for active master, whose Campaign waits until it is elected. The Fence of its term
// guards schema changes, and your own transactions on Etcd. o.Server must be set. Client, Etcd, Prefix and Parent
// default to the Quorum's, and only Parent and Etcd may differ from them. The candidate is closed with the Quorum. If
// you close its session yourself, close the candidate first. The error comes from package election, or matches
// ErrSession or ErrOptions.
func (q *Quorum) Election(s *quorum.Session, o election.Options) (*election.Election, error) {
	if o.Client != nil && o.Client != election.Client(s) {
		return nil, fmt.Errorf("%w: Client is not the given session: leave it empty", ErrOptions)
	}
	if err := fill(&o.Prefix, "the election's Prefix", q.o.Prefix, "Prefix"); err != nil {
		return nil, err
	}
	o.Client, o.Etcd, o.Parent = s, cmp.Or(o.Etcd, q.Etcd()), cmp.Or(o.Parent, q.parent)
	e, err := election.New(o)
	if err == nil {
		err = closeWith(q, s, e, (*election.Election).Close)
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Run runs work in one of all the programs that call it with the same parent, a znode of the job's own such as
// "/my-job". It is election.Run on this Quorum's etcd: the copies queue on leases, and the Fence of the term guards the
// work's transactions on Etcd. The session timeout is 8 s, unless Options.SessionTimeout is set.
//
// When Done is closed, the context of work ends, and Run returns Err. Close waits for that, so work must not call it.
func (q *Quorum) Run(ctx context.Context, parent string, work func(context.Context, *election.Term) error) error {
	q.mu.Lock()
	if q.closed {
		q.mu.Unlock()
		return ErrClosed
	}
	q.ending.Add(1)
	q.mu.Unlock()
	defer q.ending.Done()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(q.serving, func() { cancel(q.Err()) })()
	err := election.Job{
		Quorum: quorum.Options{Dial: q.dial, Timeout: q.timeout, Log: q.o.Log},
		Parent: parent, Etcd: q.Etcd(), Prefix: q.o.Prefix,
	}.Run(ctx, work)
	if errors.Is(err, context.Canceled) {
		return cmp.Or(q.Err(), err)
	}
	return err
}

// Register registers this process as a region server. o.Server must be set, and o.Parent defaults to the Quorum's. The
// registration is closed with the Quorum. The error comes from package liveness, or matches ErrSession.
func (q *Quorum) Register(ctx context.Context, s *quorum.Session, o liveness.Options) (*liveness.Registration, error) {
	if err := q.withClosers(s, func(closers) {}); err != nil {
		return nil, err
	}
	o.Parent = cmp.Or(o.Parent, q.parent)
	r, err := liveness.Register(ctx, s, o)
	if err != nil {
		return nil, err
	}
	unregister := func(r *liveness.Registration) {
		ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
		defer cancel()
		_ = r.Close(ctx) // on failure, its znode is deleted with the session
	}
	if err := closeWith(q, s, r, unregister); err != nil {
		return nil, errors.Join(err, r.Close(ctx))
	}
	q.written(ctx, r.Path())
	return r, nil
}

// Draining returns the list of region servers that take no more regions.
func (q *Quorum) Draining(s *quorum.Session) liveness.Draining {
	return liveness.Draining{Client: s, Parent: q.o.Parent}
}

// Watch reports when region servers join and leave, and why. Each call returns a new Watcher for one goroutine. It
// starts with the servers that are registered now, and needs no Close. o.Parent defaults to the Quorum's.
func (q *Quorum) Watch(o liveness.WatchOptions) *liveness.Watcher {
	o.Parent = znodepaths.Parent(cmp.Or(o.Parent, q.o.Parent))
	m, err := q.modelOf(o.Parent)
	if err != nil {
		q.o.Log.Error().Err(err).Msg("no region server can register under the parent to watch")
	}
	return liveness.Watch(m, o)
}

// closers holds the functions to call before a session is closed. Each key is a weak pointer to the object that its
// function closes.
type closers map[any]func()

// closeWith arranges for v to be closed before the session is closed, or when the session has ended. It does not keep v
// alive, because an active election or registration is kept alive by its own goroutine.
func closeWith[T any](q *Quorum, s *quorum.Session, v *T, closeIt func(*T)) error {
	key := weak.Make(v)
	return q.withClosers(s, func(all closers) {
		all[key] = func() {
			if v := key.Value(); v != nil {
				closeIt(v)
			}
		}
		runtime.AddCleanup(v, func(s *quorum.Session) {
			_ = q.withClosers(s, func(all closers) { delete(all, key) }) // it fails if the session has ended
		}, s)
	})
}

// withClosers calls change with a session's closers, under q.mu. It fails if the session has ended.
func (q *Quorum) withClosers(s *quorum.Session, change func(closers)) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	all, known := q.sessions[s]
	switch {
	case q.closed:
		return ErrClosed
	case !known:
		return ErrSession
	}
	change(all)
	return nil
}

// closeSession runs a session's closers, and then closes the session.
func (q *Quorum) closeSession(s *quorum.Session) {
	q.mu.Lock()
	functions := q.sessions[s]
	delete(q.sessions, s)
	q.mu.Unlock()
	for _, f := range functions {
		f()
	}
	s.Close()
}

// closeSessions closes all sessions. Call it after q.closed is set.
func (q *Quorum) closeSessions() {
	q.mu.Lock()
	for s := range q.sessions {
		q.ending.Go(func() { q.closeSession(s) })
	}
	q.mu.Unlock()
	q.ending.Wait()
}
