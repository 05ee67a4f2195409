package zkclient

import (
	"cmp"
	"context"
	"net"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// list returns the servers that the options name.
func (o Options) list() *hosts.List {
	switch {
	case o.Hosts != nil:
		return o.Hosts
	case o.Dial != nil:
		return hosts.New([]string{"the server"}, func(ctx context.Context, _, _ string) (net.Conn, error) {
			return o.Dial(ctx)
		})
	}
	return hosts.New(hosts.Parse(o.Servers), o.Access.Dial)
}

// connect searches for a server that creates or resumes the session. An error ends the session.
func (s *Session) connect() (*connection, error) {
	s.mu.Lock()
	h, established := s.newHandshake(), s.established
	search := s.hosts.Search(hosts.Options{
		HeadStart:   cmp.Or(s.o.HeadStart, proto.HeadStart(h.timeout)),
		DialTimeout: cmp.Or(s.o.DialTimeout, s.o.CallTimeout),
		Greet:       h.greet,
		GiveUp: func(faults hosts.Faults) bool {
			return !established && access.Final(faults) || s.o.NoReconnect && faults.Conclusive()
		},
	})
	s.search = search
	s.mu.Unlock()
	found := search.Run(s.ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !found {
		return nil, search.Faults()
	}
	s.search = nil
	w := h.winner.Load()
	if w.SessionID == 0 || w.Timeout <= 0 {
		_ = w.socket.Close()
		return nil, ErrExpired
	}
	s.id, s.password, s.granted = w.SessionID, w.Password, time.Duration(w.Timeout)*time.Millisecond
	s.server = w.server
	return newConnection(w.socket, readTimeout(s.granted)), nil
}

// readTimeout returns how long a server may be silent in a session with the given timeout.
func readTimeout(session time.Duration) time.Duration { return session * 2 / 3 }

// whyDisconnected returns what each server has done since the last connection, or else why that ended. s.mu is held.
func (s *Session) whyDisconnected() error {
	if s.search != nil {
		if faults := s.search.Faults(); len(faults) > 0 {
			return faults
		}
	}
	return s.lastErr
}
