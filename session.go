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

// Session begins a session. A master needs one of its own, and so does a region
// server. It ends with Close, its own or the Quorum's, or when it expires; then begin
// another. While the etcd is out of reach Session waits, and so does what is asked of a
// session; the error is ctx's, with Health's inside, or ErrClosed.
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

// dial connects a session to the server, which has no sessions to give without its etcd.
func (q *Quorum) dial(ctx context.Context) (net.Conn, error) {
	if err := q.Health(); err != nil {
		return nil, err
	}
	return q.server.Dial(ctx)
}

// Election makes a candidate for the office of the active master: Campaign waits for
// its turn. Its term's Fence guards changes of the schema, and transactions of one's
// own on Etcd. o.Server must be set. Client, Etcd, Prefix and Parent are the Quorum's unless
// o sets them, and only Parent and Etcd may differ. The candidate is closed with the Quorum, but
// whoever closes its session first closes it before. The error is election's, or matches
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

// Register makes this process a region server. o.Server must be set, and o.Parent is the
// Quorum's if it is empty. The registration is closed with the Quorum. The error is liveness',
// or matches ErrSession.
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
		_ = r.Close(ctx) // else its znode goes with the session
	}
	if err := closeWith(q, s, r, unregister); err != nil {
		return nil, errors.Join(err, r.Close(ctx))
	}
	q.written(ctx, r.Path())
	return r, nil
}

// Draining is the list of region servers that take no more regions.
func (q *Quorum) Draining(s *quorum.Session) liveness.Draining {
	return liveness.Draining{Client: s, Parent: q.o.Parent}
}

// Watch tells how region servers come and go, and why. Each call makes another
// Watcher, for one goroutine, that begins with those that are there and needs no
// Close. o.Parent is the Quorum's if it is empty.
func (q *Quorum) Watch(o liveness.WatchOptions) *liveness.Watcher {
	o.Parent = znodepaths.Parent(cmp.Or(o.Parent, q.o.Parent))
	m, err := q.modelOf(o.Parent)
	if err != nil {
		q.o.Log.Error().Err(err).Msg("no region server can register under the parent to watch")
	}
	return liveness.Watch(m, o)
}

// closers holds what is to be called before a session is closed, by a weak pointer to what it closes.
type closers map[any]func()

// closeWith has v closed before the session is, or when that has ended. It does not keep v alive: an election or a
// registration that is at work has a goroutine for that.
func closeWith[T any](q *Quorum, s *quorum.Session, v *T, closeIt func(*T)) error {
	key := weak.Make(v)
	return q.withClosers(s, func(all closers) {
		all[key] = func() {
			if v := key.Value(); v != nil {
				closeIt(v)
			}
		}
		runtime.AddCleanup(v, func(s *quorum.Session) {
			_ = q.withClosers(s, func(all closers) { delete(all, key) }) // or they went with the session
		}, s)
	})
}

// withClosers lets change work on the closers of a session, unless that has ended.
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

// closeSession closes what hangs on a session, and then the session.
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

// closeSessions closes all sessions, once closed is set.
func (q *Quorum) closeSessions() {
	q.mu.Lock()
	for s := range q.sessions {
		q.ending.Go(func() { q.closeSession(s) })
	}
	q.mu.Unlock()
	q.ending.Wait()
}
