package zkclient

import (
	"bufio"
	"context"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// connection is one connection of a session. A session has at most one at a time.
type connection struct {
	socket      net.Conn
	readTimeout time.Duration // the connection counts as broken if the server is silent for this long
	frames      chan []byte   // frames for writeRequests to write

	mu      sync.Mutex // guards lastXid, pending, and the closing of closed
	lastXid proto.Xid
	pending map[proto.Xid]pendingCall
	closed  chan struct{} // closed when the reader has stopped
}

func newConnection(socket net.Conn, readTimeout time.Duration) *connection {
	return &connection{
		socket: socket, readTimeout: readTimeout, frames: make(chan []byte), pending: map[proto.Xid]pendingCall{},
		closed: make(chan struct{}),
	}
}

// pendingCall is a request that waits for its reply.
type pendingCall struct {
	request appender     // nil if the request has no body
	replies chan<- reply // has room for the reply
	index   int          // its position among the requests that share the channel replies
}

type reply struct {
	index int // copied from pendingCall.index
	code  proto.Code
	body  []byte
	err   error
}

// The records of package proto implement appender and decoder.
type (
	appender interface{ Append(dst []byte) []byte }
	decoder  interface{ Decode(c *jute.Cursor) }
)

// Read reads from the socket, and fails if the server is silent for too long.
func (c *connection) Read(p []byte) (int, error) {
	_ = c.socket.SetReadDeadline(time.Now().Add(c.readTimeout)) // if the connection is closed, the read fails
	return c.socket.Read(p)
}

// readReplies dispatches replies and events until the connection breaks.
func (s *Session) readReplies(c *connection) error {
	for in := bufio.NewReader(c); ; {
		body, err := proto.ReadFrame(in, maxReplyBytes)
		if err != nil {
			return err
		}
		if err := s.handleFrame(c, body); err != nil {
			return err
		}
	}
}

func (s *Session) handleFrame(c *connection, body []byte) error {
	var header proto.ReplyHeader
	cursor := jute.NewCursor(body)
	if header.Decode(&cursor); cursor.Err() != nil {
		return cursor.Err()
	}
	if header.Xid == proto.XidWatcherEvent {
		var e proto.WatcherEvent
		if e.Decode(&cursor); cursor.Err() != nil {
			return cursor.Err()
		}
		s.handleEvent(Event{e.Type, e.Path, header.Zxid})
		return nil
	}
	c.mu.Lock()
	call, waiting := c.pending[header.Xid]
	delete(c.pending, header.Xid)
	c.mu.Unlock()
	s.mu.Lock()
	s.lastZxid = max(s.lastZxid, header.Zxid)
	s.watches.update(call.request, header.Err)
	s.mu.Unlock()
	if waiting {
		call.replies <- reply{index: call.index, code: header.Err, body: cursor.Rest()}
	}
	return nil
}

func (s *Session) handleEvent(e Event) {
	s.mu.Lock()
	s.watches.removeFired(e)
	s.lastZxid = max(s.lastZxid, e.Zxid)
	s.mu.Unlock()
	if s.o.OnEvent != nil && s.ctx.Err() == nil {
		s.o.OnEvent(e)
	}
}

// writeRequests writes requests, and pings that keep an idle session alive. When the session ends it sends
// closeSession, and the server then closes the connection.
func (s *Session) writeRequests(c *connection) {
	pings := time.NewTicker(max(s.Timeout()/3, time.Millisecond))
	defer pings.Stop()
	for ended := false; !ended; {
		var frame []byte
		select {
		case frame = <-c.frames:
		case <-pings.C:
			frame = encode(proto.XidPing, proto.OpPing, nil)
		case <-s.ctx.Done():
			frame, ended = encode(maxXid, proto.OpCloseSession, nil), true
		case <-c.closed:
			return
		}
		_ = c.socket.SetWriteDeadline(time.Now().Add(c.readTimeout)) // if the connection is closed, the write fails
		if _, err := c.socket.Write(frame); err != nil {
			c.socket.Close() // the reader returns the error
			return
		}
	}
}

// encode returns a frame with the request and its header.
func encode(xid proto.Xid, op proto.OpCode, request appender) []byte {
	return appendFrame(nil, xid, op, request)
}

func appendFrame(dst []byte, xid proto.Xid, op proto.OpCode, request appender) []byte {
	frame, mark := proto.BeginFrame(dst)
	frame = proto.RequestHeader{Xid: xid, Type: op}.Append(frame)
	if request != nil {
		frame = request.Append(frame)
	}
	return proto.EndFrame(frame, mark)
}

// fixedXids lists the requests that always use the same xid. The xids of all others count from 1 up to maxXid.
var fixedXids = map[proto.OpCode]proto.Xid{
	proto.OpAuth: proto.XidAuth, proto.OpSetWatches: proto.XidSetWatches, proto.OpSetWatches2: proto.XidSetWatches,
}

const maxXid = 1 << 30

func (c *connection) addPending(op proto.OpCode, call pendingCall) (proto.Xid, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.closed:
		return 0, ErrConnectionLoss
	default:
	}
	xid, ok := fixedXids[op]
	if !ok {
		c.lastXid = c.lastXid%(maxXid-1) + 1
		xid = c.lastXid
	}
	c.pending[xid] = call
	return xid, nil
}

func (c *connection) removePending(replies chan<- reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.pending, func(_ proto.Xid, call pendingCall) bool { return call.replies == replies })
}

// failPending fails all waiting calls with ErrConnectionLoss. It is called after the reader has stopped.
func (c *connection) failPending() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.closed)
	for _, call := range c.pending {
		call.replies <- reply{err: ErrConnectionLoss}
	}
	clear(c.pending)
}

// send writes a request and waits for its reply.
func (s *Session) send(ctx context.Context, c *connection, op proto.OpCode, request appender) (reply, error) {
	replies, err := s.enqueue(ctx, c, op, request)
	if err != nil {
		return reply{}, err
	}
	return s.await(ctx, replies)
}

// enqueue writes requests in one piece, and returns the channel for their replies. If ctx or the session ends before
// the writer takes the requests, they are never sent.
func (s *Session) enqueue(
	ctx context.Context, c *connection, op proto.OpCode, requests ...appender,
) (<-chan reply, error) {
	replies := make(chan reply, len(requests))
	var frames []byte
	for i, request := range requests {
		xid, err := c.addPending(op, pendingCall{request, replies, i})
		if err != nil {
			return nil, err
		}
		frames = appendFrame(frames, xid, op, request)
	}
	select {
	case c.frames <- frames:
		return replies, nil
	case <-c.closed:
		return nil, ErrConnectionLoss
	case <-s.ctx.Done():
		c.removePending(replies)
		return nil, context.Cause(s.ctx)
	case <-ctx.Done():
		c.removePending(replies)
		return nil, ctx.Err()
	}
}

// await waits for the next reply.
func (s *Session) await(ctx context.Context, replies <-chan reply) (reply, error) {
	select {
	case r := <-replies:
		return r, r.err
	case <-s.ctx.Done():
		return reply{}, context.Cause(s.ctx)
	case <-ctx.Done():
		return reply{}, ctx.Err()
	}
}
