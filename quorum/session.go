package quorum

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkclient"
)

// Session is one session at a quorum.
type Session struct {
	client  *zkclient.Session
	running sync.WaitGroup
	log     zerolog.Logger

	digestUsers []string // the names in Options.Auth

	mu      sync.Mutex
	watches map[string]chan struct{} // by path, of those that have not fired
}

// dialTimeout is how long a server may take to accept a connection.
const dialTimeout = time.Second

// Connect returns when there is a session. It tries all servers again and again
// until ctx ends, which bounds the start only; the error then says what each server did.
func Connect(ctx context.Context, o Options) (*Session, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Session{log: o.Log, watches: map[string]chan struct{}{}}
	s.client, err = zkclient.Connect(ctx, zkclient.Options{
		Servers: o.Servers, Access: o.Access, Dial: o.Dial, DialTimeout: dialTimeout, Timeout: o.Timeout, OnEvent: s.handleEvent,
		OnConnection: func(why error) {
			o.Log.Debug().Bool("connected", why == nil).AnErr("cause", why).Msg("connection to the quorum")
		},
	})
	if err != nil {
		return nil, fmt.Errorf("quorum: no session: %w", err)
	}
	s.running.Go(func() {
		<-s.Context().Done()
		s.release()
	})
	for _, a := range o.Auth {
		if err := s.client.AddIdentity(ctx, zkclient.Identity(a)); err != nil {
			s.Close()
			return nil, fmt.Errorf("quorum: no session at %q: authenticate by %s: %w", o.Servers, a.Scheme, explain(err))
		}
		if user, _, _ := strings.Cut(string(a.Credentials), ":"); a.Scheme == "digest" {
			s.digestUsers = append(s.digestUsers, user)
		}
	}
	return s, nil
}

// ID is the session's id.
func (s *Session) ID() int64 { return int64(s.client.ID()) }

// Timeout is the session timeout that the server granted: without a word from
// the client for that long the session ends.
func (s *Session) Timeout() time.Duration { return s.client.Timeout() }

// Context ends when it is known that the session has; its cause is ErrExpired or
// ErrClosed. A client without a connection cannot know.
func (s *Session) Context() context.Context { return s.client.Context() }

// Connected says whether there is a connection, and returns a channel that is
// closed when that changes.
func (s *Session) Connected() (bool, <-chan struct{}) {
	online, _, turned := s.client.Connected()
	return online, turned
}

// Close ends the session, at the quorum too if it can be reached within a second
// or two, and waits for all that it started.
func (s *Session) Close() {
	s.client.Close()
	s.running.Wait()
}
