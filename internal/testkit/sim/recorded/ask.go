package recorded

import (
	"context"
	"net"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// Ask sends requests together without waiting for answers. It returns false if the client cannot send now.
func (c *Client) Ask(ops ...wire.Op) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sendAll(nil, ops)
}

// sendAll implements Ask. The caller holds c.mu.
func (c *Client) sendAll(ch chan<- Answer, ops []wire.Op) bool {
	if c.conn == nil || !c.conn.ready || c.Frozen || c.leaving {
		return false
	}
	for _, op := range ops {
		c.leaving = c.leaving || op.Code == wire.CloseSession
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
	for _, s := range c.conn.waits {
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
