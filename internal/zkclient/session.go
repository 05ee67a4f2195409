package zkclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// Session is one session with a quorum.
type Session struct {
	o       Options
	hosts   *hosts.List
	ctx     context.Context // ends with the session
	end     context.CancelCauseFunc
	running sync.WaitGroup

	zetcd        atomic.Bool // see Zetcd
	oldHandshake atomic.Bool // a server has left out the readOnly byte, which ZooKeeper has sent since 3.4

	// mu guards the fields below. It is not held while Options.OnEvent or Options.OnConnection runs.
	mu             sync.Mutex
	id             znode.SessionID // 0 until a server has granted the session
	password       []byte
	grantedTimeout time.Duration // the session timeout that the server granted
	lastZxid       znode.Zxid    // the highest zxid seen; it never decreases
	conn           *connection   // nil while there is none
	changed        chan struct{} // closed and replaced when the session connects or disconnects
	since          time.Time     // when it last connected or disconnected
	lastErr        error         // why there is no connection
	established    bool          // the session has connected at least once, and all identities were accepted
	identities     []Identity
	watches        watches
	server         hosts.Server  // the server of the last connection
	search         *hosts.Search // nil unless the session is looking for a server
}

// Connect creates a session. It tries the servers until one grants a session or ctx ends.
func Connect(ctx context.Context, o Options) (*Session, error) {
	s := &Session{
		o: o, hosts: o.list(), password: make([]byte, 16), changed: make(chan struct{}), identities: o.Identities,
		watches: watches{},
	}
	if s.hosts.Len() > 1 {
		s.password = []byte(proto.HasChoice)
	}
	s.ctx, s.end = context.WithCancelCause(context.WithoutCancel(ctx))
	s.running.Go(s.run)
	if _, err := s.waitForConnection(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// ID returns the session's id.
func (s *Session) ID() znode.SessionID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.id
}

// Server returns the server to which the session is connected, or was connected last.
func (s *Session) Server() hosts.Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.server
}

// LastZxid returns the highest zxid that the session has seen in a reply or an event.
func (s *Session) LastZxid() znode.Zxid {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastZxid
}

// Timeout returns the session timeout that the server granted.
func (s *Session) Timeout() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.grantedTimeout
}

// Connected reports whether the session is connected, and since when it has been in that state. The channel is
// closed when the state changes.
func (s *Session) Connected() (connected bool, since time.Time, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conn != nil, s.since, s.changed
}

// Context returns a context that ends with the session. Its cause is the reason why the session ended.
func (s *Session) Context() context.Context { return s.ctx }

// Close ends the session, also on the server if it is connected, and waits for the session's goroutines. No
// events are delivered for the changes that closing causes.
func (s *Session) Close() {
	s.end(ErrClosed)
	s.running.Wait()
}

// closeTimeout is how long the server may take to close a session.
const closeTimeout = 2 * time.Second

// run connects and reconnects until the session ends.
func (s *Session) run() {
	wait := time.Duration(0)
	for timeouts.Sleep(s.ctx, wait) == nil {
		start := time.Now()
		c, err := s.connect()
		if err != nil {
			s.end(err)
			return
		}
		err = s.serve(c)
		s.mu.Lock()
		refused := !s.established && errors.Is(err, proto.AuthFailed)
		s.mu.Unlock()
		if s.o.NoReconnect || refused {
			s.end(err)
		}
		wait = min(wait+hosts.MinPause, hosts.MaxPause)
		if time.Since(start) > hosts.MaxPause {
			wait = 0 // the attempt or the connection lasted a while: retry at once
		}
		s.setConnection(nil, err)
	}
}

// serve uses a connection until it breaks.
func (s *Session) serve(c *connection) error {
	s.mu.Lock()
	identities, watches := slices.Clone(s.identities), s.watches.requests(s.lastZxid)
	s.mu.Unlock()
	defer context.AfterFunc(s.ctx, func() { time.AfterFunc(closeTimeout, func() { c.socket.Close() }) })()
	var others sync.WaitGroup
	others.Go(func() { s.writeRequests(c) })
	var refused error
	others.Go(func() {
		err := s.restore(c, identities, watches)
		if err == nil {
			s.setConnection(c, nil)
		} else if errors.As(err, new(*Error)) {
			refused = err
			c.socket.Close()
		}
	})
	err := s.readReplies(c)
	c.socket.Close()
	c.failPending()
	others.Wait()
	return cmp.Or(refused, err)
}

// setConnection publishes the connection that calls use. If c is nil, why is the reason.
func (s *Session) setConnection(c *connection, why error) {
	s.mu.Lock()
	changed := (c == nil) != (s.conn == nil)
	s.conn, s.lastErr = c, why
	s.established = s.established || c != nil
	if changed {
		close(s.changed)
		s.changed, s.since = make(chan struct{}), time.Now()
	}
	s.mu.Unlock()
	if changed && s.o.OnConnection != nil && s.ctx.Err() == nil {
		s.o.OnConnection(why)
	}
}

// waitForConnection waits until the session is connected. If ctx ends first, the error describes how each server
// failed.
func (s *Session) waitForConnection(ctx context.Context) (*connection, error) {
	for {
		s.mu.Lock()
		c, changed, lastErr := s.conn, s.changed, s.whyDisconnected()
		s.mu.Unlock()
		switch {
		case s.ctx.Err() != nil:
			return nil, context.Cause(s.ctx)
		case ctx.Err() != nil && c == nil && lastErr != nil:
			return nil, fmt.Errorf("%w: %w: %w", ctx.Err(), ErrNoConnection, lastErr)
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case c != nil:
			return c, nil
		}
		select {
		case <-changed:
		case <-s.ctx.Done():
		case <-ctx.Done():
		}
	}
}
