package zkclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// This file connects a session: it searches the servers (package hosts), and sends ZooKeeper's ConnectRequest to create
// or resume the session on one of them.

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
		Handshake:   h.run,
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
	s.id, s.password, s.grantedTimeout = w.SessionID, w.Password, time.Duration(w.Timeout)*time.Millisecond
	s.server = w.server
	return newConnection(w.socket, readTimeout(s.grantedTimeout)), nil
}

// readTimeout returns how long a server may be silent in a session with the given timeout.
func readTimeout(session time.Duration) time.Duration { return session * 2 / 3 }

// whyDisconnected returns how each server has failed since the last connection or, if none has, why that connection
// ended. The caller holds s.mu.
func (s *Session) whyDisconnected() error {
	if s.search != nil {
		if faults := s.search.Faults(); len(faults) > 0 {
			return faults
		}
	}
	return s.lastErr
}

const (
	// maxReplyBytes limits the size of a server's reply.
	maxReplyBytes = 64 << 20
	// firstTurn is how long the first server may take to resume a session while another one waits.
	firstTurn = 3 * time.Second
)

// handshake creates or resumes a session, on one of the servers that a search connects to.
type handshake struct {
	session *Session
	request proto.ConnectRequest
	timeout time.Duration // the session timeout
	winner  atomic.Pointer[connectAttempt]

	turn    chan time.Duration // a token with the length of the next turn; empty while a server has the turn
	waiting chan struct{}      // attempts that wait for the turn send here
}

// connectAttempt is a connection to a server, with its ConnectResponse once that has arrived.
type connectAttempt struct {
	proto.ConnectResponse
	server hosts.Server
	socket net.Conn
}

// newHandshake prepares the next handshake. The caller holds s.mu.
func (s *Session) newHandshake() *handshake {
	h := &handshake{
		session: s, timeout: cmp.Or(s.grantedTimeout, s.o.Timeout),
		turn: make(chan time.Duration, 1), waiting: make(chan struct{}),
		request: proto.ConnectRequest{
			LastZxidSeen: s.lastZxid, Timeout: int32(s.o.Timeout.Milliseconds()), SessionID: s.id,
			Password: s.password, HasReadOnly: true,
		},
	}
	h.turn <- min(firstTurn, h.timeout/3)
	return h
}

// run performs the handshake with one server. It is the callback of the hosts.Search.
func (h *handshake) run(ctx context.Context, server hosts.Server, socket net.Conn) error {
	w := &connectAttempt{server: server, socket: socket}
	if h.request.SessionID == 0 {
		return h.create(ctx, w)
	}
	return h.resume(ctx, w)
}

// create asks for a new session. Several servers may be asked at once, and the first to respond wins. The other
// responses are awaited in the background, so that their sessions can be closed.
func (h *handshake) create(ctx context.Context, w *connectAttempt) error {
	answered, decided := make(chan error), make(chan struct{})
	defer close(decided)
	h.session.running.Go(func() {
		err := h.exchange(h.session.ctx, w)
		select {
		case answered <- err:
			<-decided
		case <-decided:
		}
		if err == nil && h.winner.Load() != w {
			w.closeSession()
		}
	})
	select {
	case err := <-answered:
		if err == nil {
			h.winner.CompareAndSwap(nil, w)
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// resume moves the session to a server. The servers take turns, because a second move would undo the first. A silent
// server loses its turn only if another one is waiting, and the next turn is longer, in case all are slow.
func (h *handshake) resume(ctx context.Context, w *connectAttempt) error {
	var length time.Duration
	for length == 0 {
		select {
		case length = <-h.turn:
		case h.waiting <- struct{}{}:
		case <-ctx.Done():
			_ = w.socket.Close()
			return ctx.Err()
		}
	}
	turn, end := context.WithCancel(ctx)
	defer end()
	h.session.running.Go(func() {
		defer end()
		_ = timeouts.Sleep(turn, length) // the select notices an early end
		select {
		case <-h.waiting:
		case <-turn.Done():
		}
	})
	err := h.exchange(turn, w)
	switch {
	case err == nil:
		h.winner.Store(w)
	case errors.Is(err, hosts.ErrSilent):
		h.turn <- h.timeout / 3
	default:
		h.turn <- length
	}
	return err
}

// exchange sends the request and reads the answer. If that fails, it closes the socket.
func (h *handshake) exchange(ctx context.Context, w *connectAttempt) error {
	_ = w.socket.SetDeadline(time.Now().Add(readTimeout(h.timeout))) // if this fails, the write does too
	keep := context.AfterFunc(ctx, func() { _ = w.socket.Close() })
	err := w.roundTrip(h.request)
	kept := keep()
	if kept && err == nil {
		h.session.oldHandshake.Store(!w.HasReadOnly)
		return nil
	}
	_ = w.socket.Close()
	switch {
	case !kept, errors.Is(err, os.ErrDeadlineExceeded):
		return hosts.ErrSilent
	case errors.As(err, new(*access.Error)):
		return err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrClosedPipe), errors.As(err, new(*net.OpError)):
		return hosts.ErrHungUp
	}
	return fmt.Errorf("greeting the server: %w", err)
}

func (w *connectAttempt) roundTrip(request proto.ConnectRequest) error {
	frame, mark := proto.BeginFrame(nil)
	if _, err := w.socket.Write(proto.EndFrame(request.Append(frame), mark)); err != nil {
		return err
	}
	body, err := proto.ReadFrame(w.socket, maxReplyBytes)
	if err != nil {
		return err
	}
	cursor := jute.NewCursor(body)
	w.Decode(&cursor)
	return cursor.Err()
}

// closeSession ends a surplus session. If that fails, the session expires.
func (w *connectAttempt) closeSession() {
	_ = w.socket.SetDeadline(time.Now().Add(closeTimeout))
	_, _ = w.socket.Write(encode(maxXid, proto.OpCloseSession, nil))
	_, _ = proto.ReadFrame(w.socket, maxReplyBytes)
	_ = w.socket.Close()
}
