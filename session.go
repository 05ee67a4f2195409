package hquorum

import (
	"context"
	"errors"
	"net"

	"github.com/hquorum/hquorum/election"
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
	q.sessions[s] = nil // nothing hangs on it yet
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
// own on Etcd. Of o, Client, Etcd, Prefix and Parent are filled in, and Server must be
// set. It is closed with the Quorum, but whoever closes its session first closes it
// before. The error is election's, or matches ErrSession.
//
// Warning: the candidate competes with HBase's masters unless the Quorum's Options.Parent
// differs from HBase's.
func (q *Quorum) Election(s *quorum.Session, o election.Options) (*election.Election, error) {
	o.Client, o.Etcd, o.Prefix, o.Parent = s, q.server.Backend.Client, q.o.Prefix, q.o.Parent
	e, err := election.New(o)
	if err == nil {
		err = q.closeWith(s, e.Close)
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Register makes this process a region server. Of o, Parent is filled in, and Server
// must be set. The registration is closed with the Quorum. The error is liveness', or
// matches ErrSession.
func (q *Quorum) Register(ctx context.Context, s *quorum.Session, o liveness.Options) (*liveness.Registration, error) {
	if err := q.closeWith(s); err != nil {
		return nil, err
	}
	o.Parent = q.o.Parent
	r, err := liveness.Register(ctx, s, o)
	if err != nil {
		return nil, err
	}
	unregister := func() {
		ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
		defer cancel()
		_ = r.Close(ctx) // else its znode goes with the session
	}
	if err := q.closeWith(s, unregister); err != nil {
		return nil, errors.Join(err, r.Close(ctx))
	}
	q.written(ctx, q.o.path("rs/"+r.Server().String()))
	return r, nil
}

// Draining is the list of region servers that take no more regions.
func (q *Quorum) Draining(s *quorum.Session) liveness.Draining {
	return liveness.Draining{Client: s, Parent: q.o.Parent}
}

// Watch tells how region servers come and go, and why. Each call makes another
// Watcher, for one goroutine, that begins with those that are there and needs no
// Close. Of o, Parent is filled in.
func (q *Quorum) Watch(o liveness.WatchOptions) *liveness.Watcher {
	o.Parent = q.o.Parent
	return liveness.Watch(q.model, o)
}

// closeWith has functions called before the session is closed, or when it has ended.
func (q *Quorum) closeWith(s *quorum.Session, functions ...func()) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	before, known := q.sessions[s]
	switch {
	case q.closed:
		return ErrClosed
	case !known:
		return ErrSession
	}
	q.sessions[s] = append(before, functions...)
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
