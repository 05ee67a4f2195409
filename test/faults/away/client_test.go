package away

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// patience is how long a client waits for an answer that must come.
const patience = time.Minute

var errRefused = errors.New("refused")

var anyone = []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}

// client is a session on one connection. It is for one goroutine.
type client struct {
	t *testing.T
	*wire.Conn
	session wire.ConnectResponse
	xid     int32
	zxid    int64        // the last one seen
	events  []wire.Event // that came between replies
}

// connect asks the server at addr for a session; the error is errRefused if the
// server closes the connection instead.
func connect(t *testing.T, addr string, r wire.ConnectRequest) (*client, error) {
	t.Helper()
	c, err := wire.Dial(addr)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { c.Close() })
	r.HasReadOnly = true
	if r.Password == nil {
		r.Password = make([]byte, 16)
	}
	s, err := c.Handshake(r.Frame(), patience)
	switch {
	case gone(err):
		return nil, errRefused
	case err != nil:
		return nil, err
	case s.SessionID == 0:
		return nil, fmt.Errorf("the session has expired")
	}
	return &client{t: t, Conn: c, session: s, zxid: r.LastZxidSeen}, nil
}

func gone(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// open opens a session.
func open(t *testing.T, addr string, timeout time.Duration) *client {
	t.Helper()
	c, err := connect(t, addr, wire.ConnectRequest{Timeout: int32(timeout.Milliseconds())})
	if err != nil {
		t.Fatalf("%s: %v", addr, err)
	}
	return c
}

// again is what a client sends that comes back with its session.
func (c *client) again() wire.ConnectRequest {
	return wire.ConnectRequest{
		LastZxidSeen: c.zxid, Timeout: c.session.Timeout, SessionID: c.session.SessionID, Password: c.session.Password,
	}
}

// ask sends a request and returns its reply; events that come before are kept.
func (c *client) ask(op wire.Op) (wire.Frame, error) {
	xid := op.Xid()
	if xid == 0 {
		c.xid++
		xid = c.xid
	}
	if _, err := c.Write(op.Frame(xid)); err != nil {
		return wire.Frame{}, err
	}
	for {
		f, err := c.Read(patience)
		if err != nil {
			return f, err
		}
		if f.Zxid > 0 {
			c.zxid = max(c.zxid, f.Zxid)
		}
		if f.Xid == xid {
			return f, nil
		}
		if f.Xid != wire.XidEvent {
			return f, fmt.Errorf("%v: a reply with xid %d instead of %d", op.Code, f.Xid, xid)
		}
		e, err := wire.DecodeEvent(f.Body)
		if err != nil {
			return f, err
		}
		c.events = append(c.events, e)
	}
}

// must asks and returns what a reply without an error says.
func (c *client) must(op wire.Op) wire.Reply {
	c.t.Helper()
	f, err := c.ask(op)
	if err == nil && f.Err != wire.OK {
		err = errors.New(f.Err.String())
	}
	if err != nil {
		c.t.Fatalf("%v %s: %v", op.Code, op.Path, err)
	}
	r, err := wire.DecodeReply(op.Code, f.Body)
	if err != nil {
		c.t.Fatalf("%v %s: %v", op.Code, op.Path, err)
	}
	return r
}

func (c *client) create(path string, flags int32) {
	c.t.Helper()
	c.must(wire.Op{Code: wire.Create, Path: path, Data: []byte(path), ACL: anyone, Flags: flags})
}

func (c *client) set(path, data string) {
	c.t.Helper()
	c.must(wire.Op{Code: wire.SetData, Path: path, Data: []byte(data), Version: -1})
}

// exists tells whether there is such a znode.
func (c *client) exists(path string) bool {
	c.t.Helper()
	f, err := c.ask(wire.Op{Code: wire.Exists, Path: path})
	if err != nil || f.Err != wire.OK && f.Err != wire.NoNode {
		c.t.Fatalf("exists %s: %v %v", path, f.Err, err)
	}
	return f.Err == wire.OK
}

// awaitDeletion returns as soon as a znode is gone.
func (c *client) awaitDeletion(path string) {
	c.t.Helper()
	f, err := c.ask(wire.Op{Code: wire.GetData, Path: path, Watch: true})
	check(c.t, err)
	if f.Err == wire.NoNode {
		return
	}
	e := c.event()
	if e.Type != wire.EventDeleted || e.Path != path {
		c.t.Fatalf("got the event %+v; want the deletion of %s", e, path)
	}
}

// event waits for the next event.
func (c *client) event() wire.Event {
	c.t.Helper()
	if len(c.events) > 0 {
		e := c.events[0]
		c.events = c.events[1:]
		return e
	}
	f, err := c.Read(patience)
	if err != nil || f.Xid != wire.XidEvent {
		c.t.Fatalf("no event, but %+v, %v", f, err)
	}
	e, err := wire.DecodeEvent(f.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return e
}

// pings keeps the session alive until the connection ends, and tells when that was.
func (c *client) pings() <-chan time.Time {
	ended := make(chan time.Time, 1)
	go func() {
		defer func() { ended <- time.Now() }()
		for next := time.Now(); ; {
			if time.Now().After(next) {
				if _, err := c.Write(wire.Op{Code: wire.Ping}.Frame(wire.XidPing)); err != nil {
					return
				}
				next = time.Now().Add(500 * time.Millisecond)
			}
			_, err := c.Read(500 * time.Millisecond)
			if timeout, ok := err.(net.Error); err != nil && (!ok || !timeout.Timeout()) {
				return
			}
		}
	}()
	return ended
}
