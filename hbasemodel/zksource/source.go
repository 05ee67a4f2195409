package zksource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// Options of a Source.
type Options struct {
	// Servers are host:port, at least one; without :port it is 2181. An entry may be a list with commas.
	// Names are looked up again for each connection, and all their addresses are tried, in a random order.
	Servers []string
	// Roots are told with all that is below them, also when they come to exist
	// later. Without roots every znode that is the root of a cluster
	// (znodepaths.MarkedAt) is, from when that was seen, some seconds late at most, until
	// it is deleted. The search goes three levels deep, and not below a znode with more than 32 children.
	Roots []string
	// NamesOnly limits the Source to the roots and the names of their children, which it tells as Hidden.
	// It asks for no departures.
	NamesOnly bool
	// SessionTimeout is asked for: 30 s if it is 0. A server that is silent for two
	// thirds of it is given up.
	SessionTimeout time.Duration
	// Auth is added to the session before anything is read.
	Auth []Auth
	// Dial makes connections; nil is plain TCP. An access.Access has one with TLS and SASL. Any other function
	// has to choose among the addresses of a name by itself. Calls may overlap.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	Log  zerolog.Logger
}

// Auth is what a client shows of itself (ZooKeeper.addAuthInfo): "digest" with
// "user:password", for one.
type Auth struct {
	Scheme      string
	Credentials []byte
}

// Errors that Follow's errors match with errors.Is, beside ctx's and those of
// package zk.
var (
	// ErrUnreachable: no server gave a session.
	ErrUnreachable = errors.New("no server of the quorum answers")
	// ErrLost: the connection or the session ended.
	ErrLost = hosts.ErrLost
)

const (
	defaultSession = 30 * time.Second
	// connectTimeout bounds the time until there is a session, and is for all servers.
	connectTimeout = 3500 * time.Millisecond
	// dialTimeout is how long a server may take to accept a connection.
	dialTimeout = time.Second
	// leastPause and mostPause bound the time between two sessions.
	leastPause, mostPause = 100 * time.Millisecond, 10 * time.Second
	// mostWait bounds it where there was none: nobody is burdened by trying.
	mostWait = 2 * time.Second
)

// Source is an hbasemodel.Quorum.
type Source struct {
	o        Options
	hosts    *hosts.List
	noQueues bool
	*aclTracking

	silent  atomic.Bool          // the last attempt to connect has failed, and has met a silent server
	session atomic.Pointer[link] // the latest Follow's, nil if there is none

	mu    sync.Mutex
	pause time.Duration // before the next session
}

var _ hbasemodel.Quorum = (*Source)(nil)

// New returns a source; it connects when Follow is called. The error says what
// is wrong with the options.
func New(o Options) (*Source, error) {
	o.Servers = hosts.Parse(o.Servers)
	clean, err := znodepaths.Clean(o.Roots)
	switch {
	case err != nil:
		return nil, err
	case len(o.Servers) == 0:
		return nil, errors.New("zksource: no servers")
	case o.SessionTimeout < 0:
		return nil, fmt.Errorf("zksource: a session timeout of %v", o.SessionTimeout)
	}
	o.Roots = clean
	if o.SessionTimeout == 0 {
		o.SessionTimeout = defaultSession
	}
	if o.Dial == nil {
		o.Dial = hosts.Dial
	}
	s := &Source{o: o, aclTracking: &aclTracking{}}
	s.loggedIn.Store(len(o.Auth) > 0)
	s.hosts = hosts.New(o.Servers, s.noticeLogins(o.Dial))
	return s, nil
}

// Follow implements hbasemodel.Source. It returns ctx's error, one that matches
// ErrUnreachable, ErrLost, zk.ErrAuthFailed or, if a root may not be read,
// zk.ErrNoAuth, or another answer of the server to a read. It has called nothing of sink if there was no session.
func (s *Source) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	if err := s.wait(ctx); err != nil {
		return err
	}
	l, err := s.connect(ctx)
	if err != nil {
		s.atMost(mostWait)
		return cmp.Or(ctx.Err(), err)
	}
	began := time.Now()
	s.session.Store(l)
	f := newFollower(l, sink, s.o.Roots)
	f.namesOnly, f.noQueues = s.o.NamesOnly, s.noQueues
	f.loggedIn, f.recheck = s.loggedIn.Load(), &s.recheck
	err = f.run(ctx)
	s.session.Store(nil)
	if time.Since(began) > mostPause {
		s.atMost(leastPause)
	} else if f.ready {
		s.atMost(mostWait) // the sink counts as current until the next attempt fails
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// wait keeps sessions apart.
func (s *Source) wait(ctx context.Context) error {
	s.mu.Lock()
	wait := s.pause
	s.pause = min(max(2*wait, leastPause), mostPause)
	s.mu.Unlock()
	if wait > 0 {
		wait = wait/2 + rand.N(wait/2)
	}
	return timeouts.Sleep(ctx, wait)
}

// atMost lets the next session wait no longer than that.
func (s *Source) atMost(pause time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pause = min(s.pause, pause)
}
