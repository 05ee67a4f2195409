package client

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/base/dns"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// maxReplyBytes limits the size of a server's reply.
const maxReplyBytes = 64 << 20

// connect connects to the next server, and creates or resumes the session there.
func (s *Session) connect() (*connection, error) {
	ctx, cancel := s.withTimeout(s.ctx)
	defer cancel()
	address := s.nextServer()
	socket, err := s.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	c, err := s.handshake(ctx, socket)
	if err != nil {
		socket.Close()
		return nil, fmt.Errorf("greeting the server: %w", err)
	}
	c.address = address
	return c, nil
}

// nextServer returns the address to try next, or "" if Options.Dial chooses the server.
func (s *Session) nextServer() string {
	if len(s.o.Servers) == 0 {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	address := s.o.Servers[s.next%len(s.o.Servers)]
	s.next++
	return address
}

func (s *Session) dial(ctx context.Context, address string) (net.Conn, error) {
	if s.o.DialTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = dns.WithTimeout(ctx, s.o.DialTimeout)
		defer cancel()
	}
	if s.o.Dial != nil {
		return s.o.Dial(ctx)
	}
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(address, "2181")
	}
	return s.o.Access.Dial(ctx, "tcp", address)
}

// readTimeout returns how long a server may be silent in a session with the given timeout.
func readTimeout(session time.Duration) time.Duration { return session * 2 / 3 }

// handshake creates the session, or resumes it.
func (s *Session) handshake(ctx context.Context, socket net.Conn) (*connection, error) {
	s.mu.Lock()
	ctx, cancel := context.WithTimeout(ctx, readTimeout(cmp.Or(s.granted, s.o.Timeout)))
	defer cancel()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	if deadline, ok := ctx.Deadline(); ok {
		_ = socket.SetDeadline(deadline) // a timeout is a clearer error than a closed connection
	}
	request := proto.ConnectRequest{
		LastZxidSeen: s.lastZxid, Timeout: int32(s.o.Timeout.Milliseconds()), SessionID: s.id, Password: s.password, HasReadOnly: true,
	}
	s.mu.Unlock()
	if request.Password == nil {
		request.Password = make([]byte, 16)
	}
	frame, mark := proto.BeginFrame(nil)
	if _, err := socket.Write(proto.EndFrame(request.Append(frame), mark)); err != nil {
		return nil, err
	}
	body, err := proto.ReadFrame(socket, maxReplyBytes)
	if err != nil {
		return nil, err
	}
	var response proto.ConnectResponse
	cursor := jute.NewCursor(body)
	if response.Decode(&cursor); cursor.Err() != nil {
		return nil, cursor.Err()
	}
	if response.SessionID == 0 || response.Timeout <= 0 {
		return nil, ErrExpired
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.id, s.password, s.granted = response.SessionID, append([]byte(nil), response.Password...), time.Duration(response.Timeout)*time.Millisecond
	return &connection{
		socket: socket, readTimeout: readTimeout(s.granted), frames: make(chan []byte), pending: map[proto.Xid]pendingCall{}, closed: make(chan struct{}),
	}, nil
}
