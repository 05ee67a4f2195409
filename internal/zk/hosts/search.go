package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/dialer"
)

// This file implements a Search, and the Faults with which it reports how each server has failed.

const (
	// MinPause and MaxPause bound the growing delay between two attempts at one server.
	MinPause, MaxPause = 100 * time.Millisecond, 750 * time.Millisecond
	// refreshWait is how long an attempt waits for the name servers if it already knows addresses.
	refreshWait = 100 * time.Millisecond
)

// Options configure a Search.
type Options struct {
	// HeadStart is how long a server may be silent before the next one is tried, too.
	HeadStart time.Duration
	// DialTimeout is how long a server may take to accept a connection. 0 means no limit.
	DialTimeout time.Duration
	// Handshake takes over a connection, performs the protocol's handshake, and returns nil if the server accepts the
	// client. Calls may overlap. Their context ends with the search.
	Handshake func(context.Context, Server, net.Conn) error
	// GiveUp reports whether to end the search. It is called only after each server has had its head start.
	GiveUp func(Faults) bool
}

// Search looks for a server that accepts the client.
type Search struct {
	list     *List
	o        Options
	previous Server        // the server that the client has just left, which is tried last
	changed  chan struct{} // holds a token after a candidate has changed
	running  sync.WaitGroup

	mu         sync.Mutex // guards the fields below, and changes to the candidates
	candidates []*candidate
	latest     *candidate // the one whose attempt began last
	found      bool
}

// candidate is a server with the state of its attempts.
type candidate struct {
	Fault
	busy  bool          // an attempt is running; there is at most one at a time
	began time.Time     // when the last attempt began
	pause time.Duration // the least time from began to the next attempt
}

// Search prepares a search.
func (l *List) Search(o Options) *Search {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &Search{list: l, o: o, previous: l.last, changed: make(chan struct{}, 1)}
	for _, name := range endingWith(shuffled(l.names), s.previous.Name) {
		s.add(Server{Name: name})
	}
	return s
}

func (s *Search) add(server Server) {
	s.candidates = append(s.candidates, &candidate{Fault: Fault{Server: server}})
}

// Run tries the servers repeatedly, until one accepts, ctx ends, or Options.GiveUp returns true. It reports whether one
// has accepted. Call it only once.
func (s *Search) Run(ctx context.Context) bool {
	s.announce(ctx)
	ctx, stop := context.WithCancel(ctx)
	for ctx.Err() == nil {
		again, over := s.advance(ctx)
		if over {
			break
		}
		select {
		case <-again:
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	stop()
	s.running.Wait()
	if !s.found {
		s.list.forget()
	}
	return s.found
}

// advance begins the next attempt if one is due. The channel fires when advance must be called again, at the latest.
func (s *Search) advance(ctx context.Context) (again <-chan time.Time, over bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.found {
		return nil, true
	}
	if c := s.latest; c != nil && c.busy && time.Since(c.began) < s.o.HeadStart {
		return time.After(s.o.HeadStart - time.Since(c.began)), false
	}
	if faults := s.faults(); len(faults) == len(s.candidates) && s.o.GiveUp(faults) {
		return nil, true
	}
	idle := slices.DeleteFunc(slices.Clone(s.candidates), func(c *candidate) bool { return c.busy })
	if len(idle) == 0 {
		return nil, false
	}
	c := slices.MinFunc(idle, func(a, b *candidate) int { return a.began.Compare(b.began) })
	if wait := time.Until(c.began.Add(c.pause)); wait > 0 {
		return time.After(wait), false
	}
	c.busy, c.began, c.pause, c.Err = true, time.Now(), min(c.pause+MinPause, MaxPause), cmp.Or(c.Err, errDialing)
	s.latest = c
	s.running.Go(func() { s.finish(ctx, c, s.try(ctx, c)) })
	return time.After(s.o.HeadStart), false
}

// try dials a server and performs the handshake.
func (s *Search) try(ctx context.Context, c *candidate) error {
	dialing := withChoice(ctx, c.Server.Name, func(dialing context.Context, host string) (string, error) {
		ips, err := s.resolve(ctx, dialing, host)
		if err == nil {
			s.update(func() { s.assign(c, ips) })
		}
		return c.Server.IP, err
	})
	dialing = context.WithValue(dialing, credentialsKey{}, func() { s.update(func() { c.Err = errCredentials }) })
	if s.o.DialTimeout > 0 {
		var cancel context.CancelFunc
		dialing, cancel = dialer.WithTimeout(dialing, s.o.DialTimeout)
		defer cancel()
	}
	conn, err := s.list.dial(dialing, "tcp", c.Server.Name)
	if err != nil {
		return err
	}
	s.update(func() { c.Err = ErrSilent })
	return s.o.Handshake(ctx, c.Server, conn)
}

type credentialsKey struct{}

// AwaitsCredentials is for a DialFunc that is waiting for a KDC. It notifies the search that passed it ctx, so that the
// delay is not blamed on the server.
func AwaitsCredentials(ctx context.Context) {
	if note, searching := ctx.Value(credentialsKey{}).(func()); searching {
		note()
	}
}

// finish records the result of an attempt. An error that the end of the search has caused is not recorded as the
// server's fault.
func (s *Search) finish(ctx context.Context, c *candidate, err error) {
	if err == nil {
		s.list.mu.Lock()
		s.list.last = c.Server
		s.list.mu.Unlock()
	}
	s.update(func() {
		c.busy, s.found = false, s.found || err == nil
		if ctx.Err() == nil || errors.Is(c.Err, errCredentials) { // that error names the KDC
			c.Err = err
		}
	})
}

// resolve looks a host up. If the name servers are slow or down, it returns the addresses that it knew before, and
// leaves their answer for a later attempt.
func (s *Search) resolve(search, dialing context.Context, host string) ([]string, error) {
	if len(s.list.addresses(host)) > 0 {
		refreshing, done := context.WithCancel(context.Background()) // it must not stop the clock of dialer.WithTimeout
		s.running.Go(func() {
			defer done()
			defer context.AfterFunc(search, done)()
			_, _ = s.list.refresh(refreshing, host) // the list keeps the result
		})
		select {
		case <-refreshing.Done():
		case <-time.After(refreshWait):
		}
	}
	if ips := s.list.addresses(host); len(ips) > 0 {
		return ips, nil
	}
	return s.list.refresh(dialing, host)
}

// assign gives c one of its name's addresses, and adds a candidate for each address that has none. s.mu is held.
func (s *Search) assign(c *candidate, ips []string) {
	name := c.Server.Name
	for _, ip := range endingWith(ips, s.previous.IP) {
		switch {
		case slices.ContainsFunc(s.candidates, func(other *candidate) bool { return other.Server == Server{name, ip} }):
		case slices.Contains(ips, c.Server.IP):
			s.add(Server{name, ip})
		default:
			c.Server.IP = ip
		}
	}
	if !slices.Contains(ips, c.Server.IP) { // the name has fewer addresses than before
		c.Server.IP = ips[0]
	}
}

// update makes a change under the lock, and wakes Run.
func (s *Search) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Faults returns how each server has failed so far, sorted by server.
func (s *Search) Faults() Faults {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.faults()
}

func (s *Search) faults() (all Faults) {
	for _, c := range s.candidates {
		if c.Err != nil {
			all = append(all, c.Fault)
		}
	}
	slices.SortFunc(all, func(a, b Fault) int { return cmp.Compare(a.Server.String(), b.Server.String()) })
	return all
}

type observerKey struct{}

// Observe lets a caller that times out report the reason. pending returns the Faults of the first Search that runs with
// the returned context, or nil if that Search has found a server.
func Observe(ctx context.Context) (_ context.Context, pending func() Faults) {
	first := new(atomic.Pointer[Search])
	return context.WithValue(ctx, observerKey{}, first), func() Faults {
		s := first.Load()
		if s == nil {
			return nil
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.found {
			return nil
		}
		return s.faults()
	}
}

// announce makes s known to the caller of Observe.
func (s *Search) announce(ctx context.Context) {
	if first, observed := ctx.Value(observerKey{}).(*atomic.Pointer[Search]); observed {
		first.CompareAndSwap(nil, s)
	}
}

// The ways in which a server can fail.
var (
	// ErrSilent means that a server has not responded to the handshake so far.
	ErrSilent = errors.New("it accepts connections, but opens no session")
	// ErrHungUp means that a server has closed the connection instead of responding. That is often temporary, as in an
	// election.
	ErrHungUp = errors.New("it closes the connection, and opens no session")
	// ErrLost means that an established connection has ended.
	ErrLost = errors.New("the connection to the quorum was lost")

	errDialing     = errors.New("it has not accepted the connection")
	errCredentials = errors.New("it accepts connections, but the client is still waiting for its KDC")
)

// Fault is the error of the last attempt to connect to a server.
type Fault struct {
	Server Server
	Err    error
}

// Faults is an error that names each server that was tried.
type Faults []Fault

// Error implements error.
func (all Faults) Error() string {
	texts := make([]string, len(all))
	for i, f := range all {
		// A dialer's own error repeats the address. One that is wrapped may be about another host, such as the KDC.
		var op *net.OpError
		if errors.As(f.Err, &op) && op.Op == "dial" && op.Error() == f.Err.Error() {
			f.Err = op.Err
		}
		texts[i] = fmt.Sprintf("%v: %v", f.Server, f.Err)
	}
	return strings.Join(texts, "; ")
}

// Unwrap returns the error of each server.
func (all Faults) Unwrap() (errs []error) {
	for _, f := range all {
		errs = append(errs, f.Err)
	}
	return errs
}

// Conclusive reports whether all failures look permanent, so that no server is likely to accept the client soon.
func (all Faults) Conclusive() bool {
	return !errors.Is(all, ErrSilent) && !errors.Is(all, ErrHungUp) && !errors.Is(all, errDialing) &&
		!errors.Is(all, errCredentials)
}

// Cause returns the Faults in err, or else err.
func Cause(err error) error {
	if faults, has := errors.AsType[Faults](err); has {
		return faults
	}
	return err
}
