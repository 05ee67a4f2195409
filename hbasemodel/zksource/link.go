package zksource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// link is one session over one connection, and the events that it has brought.
type link struct {
	*zkclient.Session
	wake chan struct{} // holds a token if there are marks; 1

	// told means that the server has answered a request for departures, and withheld that it has left some out.
	told, withheld atomic.Bool

	mu    sync.Mutex
	marks map[string]need
}

// need is what has to be read of a znode because nothing watches it any more.
type need uint8

const (
	needData need = 1 << iota
	needChildren
	needGone // nothing: it was deleted, and its parent's list tells the rest
	needACL  // its ACL alone

	needAll = needData | needChildren
)

// needs are what events say.
var needs = map[znode.EventType]need{
	znode.EventDataChanged: needData, znode.EventChildrenChanged: needChildren, znode.EventCreated: needAll, znode.EventDeleted: needGone,
}

func newLink() *link {
	return &link{wake: make(chan struct{}, 1), marks: map[string]need{}}
}

// patience returns a context for connecting. It ends after connectTimeout, so that an outage is reported soon. It lasts
// longer if a server says that it serves, or if the last attempt has met a silent server too.
func (s *Source) patience(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, end := context.WithCancel(ctx)
	short, endShort := dialer.WithTimeout(ctx, connectTimeout)
	// Look-ups stop both clocks, because long inherits the values of short.
	long, endLong := dialer.WithTimeout(context.WithoutCancel(short), max(s.o.SessionTimeout*2/3, connectTimeout))
	var deciding supervisor.Group
	deciding.Go(ctx, func() {
		defer endLong()
		<-short.Done()
		if ctx.Err() == nil && (s.silent.Load() || s.serves(ctx)) {
			<-ctx.Done()
		}
	})
	return long, func() {
		end()
		endShort()
		deciding.Wait()
	}
}

// serves reports whether any server says that it serves. One with a slow disk says so at once.
func (s *Source) serves(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	answers, _ := s.ask(ctx, "srvr") // there are none after an error
	return slices.ContainsFunc(answers, func(a said) bool { return !strings.Contains(a.text, "Mode: read-only") })
}

// connect opens a session, which the caller must close.
func (s *Source) connect(ctx context.Context) (*link, error) {
	trying, cancel := s.patience(ctx)
	defer cancel()
	l := newLink()
	var err error
	l.Session, err = zkclient.Connect(trying, zkclient.Options{
		Hosts: s.hosts, DialTimeout: dialTimeout, Timeout: s.o.SessionTimeout, NoReconnect: true, OnEvent: l.hear,
	})
	s.o.Log.Debug().Err(err).Msg("asked for a session")
	s.silent.Store(errors.Is(err, hosts.ErrSilent))
	var faults hosts.Faults
	switch {
	case err == nil:
		return l, l.authenticate(ctx, s.o.Auth)
	case errors.As(err, &faults):
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, faults)
	}
	return nil, fmt.Errorf("%w: %w", ErrLost, err)
}

// authenticate shows the server who the client is, and closes the link if it refuses.
func (l *link) authenticate(ctx context.Context, all []Auth) error {
	for _, a := range all {
		if err := l.AddIdentity(ctx, zkclient.Identity(a)); err != nil {
			l.Close()
			return fmt.Errorf("authenticate by %s: %w", a.Scheme, zkclient.ToGoZK(err))
		}
	}
	return nil
}

// hear is called for each event, before anything that the server sent later is seen.
func (l *link) hear(e zkclient.Event) {
	l.mark(string(e.Path), needs[e.Type])
}

func (l *link) mark(path string, n need) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.marks[path] |= n
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// take returns what the events since the last call say.
func (l *link) take() map[string]need {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.marks) == 0 {
		return nil
	}
	marks := l.marks
	l.marks = map[string]need{}
	return marks
}
