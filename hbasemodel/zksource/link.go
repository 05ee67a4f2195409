package zksource

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/base/dns"
	"github.com/hquorum/hquorum/internal/zk/client"
	"github.com/hquorum/hquorum/internal/zk/gozk"
	"github.com/hquorum/hquorum/shim/znode"
)

// link is one session over one connection, and the events that it has brought.
type link struct {
	*client.Session
	server string
	wake   chan struct{} // holds a token if there are marks; 1

	mu    sync.Mutex
	marks map[string]need
}

// need is what has to be read of a znode because nothing watches it any more.
type need uint8

const (
	needData need = 1 << iota
	needChildren
	needGone // nothing: it was deleted, and its parent's list tells the rest

	needAll = needData | needChildren
)

// needs are what events say.
var needs = map[znode.EventType]need{
	znode.EventDataChanged: needData, znode.EventChildrenChanged: needChildren, znode.EventCreated: needAll, znode.EventDeleted: needGone,
}

func newLink(server string) *link {
	return &link{server: server, wake: make(chan struct{}, 1), marks: map[string]need{}}
}

// connect gives a session at the first server that has one to give. It tries each once,
// for connectTimeout in all. What it returns must be closed.
func connect(ctx context.Context, o Options) (*link, error) {
	trying, cancel := dns.WithTimeout(ctx, connectTimeout)
	defer cancel()
	var all faults
	for _, server := range zk.FormatServers(o.Servers) {
		l := newLink(server)
		err := l.open(trying, o)
		o.Log.Debug().Str("server", server).Err(err).Msg("asked for a session")
		switch {
		case err == nil:
			return l, l.authenticate(ctx, o.Auth)
		case ctx.Err() != nil:
			return nil, ctx.Err()
		}
		all = append(all, fmt.Errorf("%s: %w", server, err))
		if trying.Err() != nil {
			break
		}
	}
	return nil, fmt.Errorf("%w: %w", ErrUnreachable, all)
}

// open begins the session.
func (l *link) open(ctx context.Context, o Options) error {
	ctx, cancel := dns.WithTimeout(ctx, max(connectTimeout/time.Duration(len(o.Servers)), leastPatience))
	defer cancel()
	accepted := false
	dial := func(ctx context.Context) (net.Conn, error) {
		nc, err := o.Dial(ctx, "tcp", l.server)
		accepted = err == nil
		return nc, err
	}
	var err error
	l.Session, err = client.Connect(ctx, client.Options{Dial: dial, DialTimeout: dialTimeout, Timeout: o.SessionTimeout, NoReconnect: true, OnEvent: l.hear})
	var fault *access.Error
	var op *net.OpError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &fault):
		return fault
	case accepted:
		return errNoSession
	case errors.As(err, &op) && op.Op == "dial":
		return op.Err // the address is said already
	}
	return err
}

// authenticate shows the server who the client is, and closes the link if it refuses.
func (l *link) authenticate(ctx context.Context, all []Auth) error {
	for _, a := range all {
		if err := l.AddIdentity(ctx, client.Identity(a)); err != nil {
			l.Close()
			return fmt.Errorf("authenticate by %s: %w", a.Scheme, gozk.Error(err))
		}
	}
	return nil
}

var errNoSession = errors.New("it accepts connections, but opens no session")

// faults are what is wrong with each server, in one line.
type faults []error

func (f faults) Error() string {
	texts := make([]string, len(f))
	for i, err := range f {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "; ")
}

func (f faults) Unwrap() []error { return f }

// hear is called for each event, before anything that the server sent later is seen.
func (l *link) hear(e client.Event) {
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
