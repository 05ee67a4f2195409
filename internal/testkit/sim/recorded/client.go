package recorded

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/rearm"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// This file has the Client: first its connection loop, then the methods with which a test sends requests and injects
// faults.

// Client behaves like ZooKeeper's own client. It keeps one session, pings, moves to another server
// when it loses its connection, and sets its watches again there.
type Client struct {
	Name    string
	Timeout time.Duration // its session timeout
	Auth    string        // "user:password" to authenticate with, or ""
	Rec     *Recorder
	// Dial connects to a server, and returns a log that names the server for package judge.
	Dial func(context.Context) (net.Conn, *judge.Conn, error)
	// These return the delay between two connections, and the interval between two pings.
	ReconnectDelay, PingInterval func() time.Duration
	// MutateFrame, if set, returns the frames to deliver in place of a frame from the server.
	MutateFrame func(wire.Frame) []wire.Frame

	mu sync.Mutex
	// mu guards the remaining fields. Other packages use them only inside Set.
	Rand     *rand.Rand
	Session  int64
	Frozen   bool // it sends neither pings nor requests
	Away     bool // it does not reconnect
	Watches  rearm.Watches
	Versions map[string]int32 // as last seen
	Counts   ReplyCounts

	password []byte
	zxid     int64
	closing  bool // closeSession was sent
	looksUp  bool // see RunLookUps
	conn     *connection
}

// ReplyCounts counts the replies that a client has received, except to pings.
type ReplyCounts struct{ Answers, Writes int }

// connection is the client's end of a connection.
type connection struct {
	net.Conn
	log              *judge.Conn
	requestedSession int64 // the session that it asked to resume
	xid              int32
	pending          []pendingRequest // requests that wait for a reply
	lastReceivedAt   time.Time
	ready            bool // established, and the first requests are sent
	ended            bool
}

type pendingRequest struct {
	op     wire.Op
	answer chan<- Answer // nil if no caller waits; otherwise buffered so that it never blocks
}

// Answer is the reply to a request of a Call. Lost means that the connection was lost before the reply came.
type Answer struct {
	Err   wire.Err
	Reply wire.Reply
	Lost  bool
}

var errExpired = errors.New("session expired")

// Run keeps the client connected until ctx ends.
func (c *Client) Run(ctx context.Context) {
	c.Set(func() { c.Watches, c.Versions = rearm.New(), map[string]int32{} })
	for ctx.Err() == nil {
		var rest time.Duration
		var away bool
		c.Set(func() { rest, away = c.ReconnectDelay(), c.Away })
		if !away {
			c.connect(ctx)
		}
		_ = timeouts.Sleep(ctx, rest)
	}
}

// connect opens a connection and serves it until it ends.
func (c *Client) connect(ctx context.Context) {
	socket, log, err := c.Dial(ctx)
	if err != nil {
		return
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	conn := &connection{Conn: socket, log: log, lastReceivedAt: time.Now()}
	c.Set(func() {
		ask := wire.ConnectRequest{
			LastZxidSeen: c.zxid, Timeout: int32(c.Timeout.Milliseconds()), SessionID: c.Session,
			Password: c.password, HasReadOnly: true,
		}
		if ask.Password == nil {
			ask.Password = make([]byte, 16)
		}
		conn.requestedSession = c.Session
		c.Rec.open(log)
		c.Rec.add(log, judge.Entry{Kind: judge.Asked, Session: c.Session, Zxid: c.zxid})
		c.conn = conn
		_, _ = conn.Write(ask.Frame()) // the reader notices a failure
	})
	reader, cancel := context.WithCancel(ctx)
	var pinging sync.WaitGroup
	pinging.Go(func() { c.ping(reader, conn) })
	err = c.read(conn)
	cancel()
	pinging.Wait()

	c.Set(func() {
		c.Rec.addReceived(log, judge.Entry{Kind: judge.Ended, Text: err.Error()}, func() {})
		conn.ended = true
		for _, s := range conn.pending {
			if s.answer != nil {
				s.answer <- Answer{Lost: true}
			}
		}
		if c.conn == conn {
			c.conn = nil
		}
	})
}

// read handles what the server sends until the connection ends.
func (c *Client) read(conn *connection) error {
	body, err := readFrame(conn)
	if err != nil {
		return err
	}
	response, err := wire.DecodeConnectResponse(body)
	if err != nil {
		return err
	}
	if err := c.handleConnectResponse(conn, response); err != nil {
		return err
	}
	for {
		raw, err := readFrame(conn)
		if err != nil {
			return err
		}
		if len(raw) < 16 {
			return io.ErrUnexpectedEOF
		}
		frames := []wire.Frame{{
			Xid: int32(binary.BigEndian.Uint32(raw)), Zxid: int64(binary.BigEndian.Uint64(raw[4:])),
			Err: wire.Err(binary.BigEndian.Uint32(raw[12:])), Body: raw[16:],
		}}
		if c.MutateFrame != nil {
			frames = c.MutateFrame(frames[0])
		}
		for _, f := range frames {
			c.handleFrame(conn, f)
		}
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > 16<<20 {
		return nil, io.ErrUnexpectedEOF
	}
	body := make([]byte, n)
	_, err := io.ReadFull(r, body)
	return body, err
}

// handleConnectResponse handles the server's response to a ConnectRequest. Requests wait until the response is
// recorded, so that it precedes them in the log.
func (c *Client) handleConnectResponse(conn *connection, r wire.ConnectResponse) error {
	c.mu.Lock()
	conn.lastReceivedAt = time.Now()
	if r.SessionID == 0 {
		defer c.mu.Unlock()
		c.Rec.addReceived(conn.log, judge.Entry{Kind: judge.Welcomed, Text: "expired"}, func() {})
		if c.conn == conn && conn.requestedSession == c.Session {
			c.forget()
		}
		return errExpired
	}
	if c.conn == conn {
		c.Session, c.password, c.closing = r.SessionID, r.Password, false // any closeSession was lost
	}
	conn.log.Session, conn.log.Timeout = r.SessionID, time.Duration(r.Timeout)*time.Millisecond
	c.mu.Unlock()
	c.Rec.addReceived(conn.log, judge.Entry{Kind: judge.Welcomed, Session: r.SessionID}, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.conn != conn || conn.ended {
			return
		}
		if c.Auth != "" {
			c.send(conn, wire.Op{Code: wire.Auth, Scheme: "digest", Data: []byte(c.Auth)}, nil)
		}
		if op, any := c.Watches.Request(c.zxid); any {
			c.send(conn, op, nil)
		}
		conn.ready = true
		if c.looksUp {
			c.sendAll(nil, c.lookUp())
		}
	})
	return nil
}

// forget discards the session and its state. The caller holds c.mu.
func (c *Client) forget() {
	c.Session, c.password, c.zxid, c.closing = 0, nil, 0, false
	c.Watches = rearm.New()
}

// send sends a request. The caller holds c.mu.
func (c *Client) send(conn *connection, op wire.Op, ch chan<- Answer) {
	xid := op.Xid()
	if xid == 0 {
		conn.xid++
		xid = conn.xid
	}
	conn.pending = append(conn.pending, pendingRequest{op, ch})
	c.Rec.add(conn.log, judge.Entry{Kind: judge.Sent, Xid: xid, Op: op})
	_ = conn.SetWriteDeadline(time.Now().Add(c.Timeout))
	if _, err := conn.Write(op.Frame(xid)); err != nil {
		_ = conn.Close() // part of a frame may have been sent
	}
}

// handleFrame handles a frame from the server.
func (c *Client) handleFrame(conn *connection, f wire.Frame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Rec.addReceived(conn.log, judge.Entry{Kind: judge.Got, Frame: f}, func() {})
	conn.lastReceivedAt = time.Now()
	if c.conn != conn {
		return // abandoned
	}
	if f.Zxid > 0 {
		c.zxid = f.Zxid
	}
	if f.Xid == wire.XidEvent {
		if e, err := wire.DecodeEvent(f.Body); err == nil {
			c.Watches.Fired(e)
		}
		return
	}
	if len(conn.pending) == 0 {
		return // the judge reports this
	}
	s := conn.pending[0]
	conn.pending = conn.pending[1:]
	c.Watches.Answered(s.op, f.Err)
	if s.op.Code != wire.Ping {
		c.Counts.Answers++
	}
	a := Answer{Err: f.Err}
	if f.Err == wire.OK {
		a.Reply, _ = wire.DecodeReply(s.op.Code, f.Body) // the judge reports an error
		if a.Reply.Stat != nil {
			c.Versions[s.op.Path] = a.Reply.Stat.Version
		}
		if IsWrite(s.op.Code) {
			c.Counts.Writes++
		}
	}
	if s.op.Code == wire.CloseSession && f.Err == wire.OK {
		conn.log.Open = false // the rest of the stream may be cut off anywhere
		if !c.looksUp {
			c.forget()
		}
	}
	if s.answer != nil {
		s.answer <- a
	}
}

// IsWrite reports whether a request changes something.
func IsWrite(code wire.OpCode) bool {
	switch code {
	case wire.Create, wire.Create2, wire.Delete, wire.SetData, wire.SetACL, wire.Multi:
		return true
	}
	return false
}

// ping keeps the session alive, and closes the connection if the server is silent.
func (c *Client) ping(ctx context.Context, conn *connection) {
	for {
		var beat time.Duration
		c.Set(func() { beat = c.PingInterval() })
		_ = timeouts.Sleep(ctx, beat)
		if ctx.Err() != nil {
			return
		}
		c.Set(func() {
			switch {
			case c.Frozen:
			case time.Since(conn.lastReceivedAt) > c.Timeout*2/3:
				_ = conn.Close()
			case conn.ready && !c.closing:
				c.send(conn, wire.Op{Code: wire.Ping}, nil)
			}
		})
	}
}

// Ask sends requests together without waiting for answers. It returns false if the client cannot send now.
func (c *Client) Ask(ops ...wire.Op) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sendAll(nil, ops)
}

// sendAll implements Ask. The caller holds c.mu.
func (c *Client) sendAll(ch chan<- Answer, ops []wire.Op) bool {
	if c.conn == nil || !c.conn.ready || c.Frozen || c.closing {
		return false
	}
	for _, op := range ops {
		c.closing = c.closing || op.Code == wire.CloseSession
		c.send(c.conn, op, ch)
	}
	return true
}

// Call sends requests together and waits for their answers. ok is false if none was sent, or if ctx has ended.
func (c *Client) Call(ctx context.Context, ops ...wire.Op) (answers []Answer, ok bool) {
	return c.CallAs(ctx, 0, ops...)
}

// CallAs is like Call, but sends only if the client still has this session. 0 matches any session.
func (c *Client) CallAs(ctx context.Context, session int64, ops ...wire.Op) (answers []Answer, ok bool) {
	ch := make(chan Answer, len(ops))
	c.mu.Lock()
	ok = (session == 0 || session == c.Session) && c.sendAll(ch, ops)
	c.mu.Unlock()
	if !ok {
		return nil, false
	}
	for range ops {
		select {
		case a := <-ch:
			answers = append(answers, a)
		case <-ctx.Done():
			return nil, false
		}
	}
	return answers, true
}

// Drop resets the client's connection.
func (c *Client) Drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		if tcp, ok := c.conn.Conn.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		_ = c.conn.Close()
	}
}

// HangUp closes the client's connection gracefully, as the kernel does for a process that has died.
func (c *Client) HangUp() {
	c.Set(func() {
		if c.conn != nil {
			_ = c.conn.Close()
		}
	})
}

// Abandon drops the connection and forgets the session, which is left to expire.
func (c *Client) Abandon() {
	c.Drop()
	c.Set(func() {
		c.conn = nil
		c.forget()
	})
}

// Set calls f under the client's lock, so that f can read or change its fields.
func (c *Client) Set(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// Connected reports whether there is a connection.
func (c *Client) Connected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.conn != nil
}

// Idle reports whether the client is connected and waits for no answers, except to pings.
func (c *Client) Idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.idle()
}

func (c *Client) idle() bool {
	if c.conn == nil || !c.conn.ready {
		return false
	}
	for _, s := range c.conn.pending {
		if s.op.Code != wire.Ping {
			return false
		}
	}
	return true
}

// Complete is called at the end of a run. If the client is idle, it records that the connection
// worked until the end, so the judge may assume that no reply or event is missing.
func (c *Client) Complete() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle() {
		c.conn.log.Open = true
	}
}
