package conn

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// This file detects whether a client uses TLS, performs the handshake, and limits the handshakes in progress.

// Transport says whether the clients of a listener use TLS.
type Transport int

// A Plain listener disconnects a client that starts with TLS, and a Secure listener one that does not. Either
// accepts both, and distinguishes them by the first byte.
const (
	Plain Transport = iota
	Secure
	Either
)

// TLS configures how a Hub serves TLS clients.
type TLS struct {
	// Config is the server's configuration, or nil for no TLS. A client certificate that Config verifies
	// becomes the client's x509 identity.
	Config *tls.Config
	// Handshakes limits the handshakes in progress (netty.server.outstandingHandshake.limit). The default is
	// 1000. At the limit, the oldest handshake is dropped if it has taken slowHandshakeTimeout. Otherwise the
	// new one is refused.
	Handshakes int
	// Detect is how long a client of an Either listener may take to send its first byte
	// (ssl.handshakeDetectionTimeoutMillis). The default is 5 s.
	Detect time.Duration
}

// Reasons why a connection ends before its transport is established.
var (
	errPlaintext = refuse("plaintext where TLS is expected",
		"set zookeeper.client.secure, or point the client at the plain port")
	errTLS = refuse("TLS where plaintext is expected: the client is using this server's plain port",
		"point the client at the TLS port, or let this one accept both (client.portUnification)")
	// errHandshake is wrapped together with the error from the handshake.
	errHandshake = refuse("TLS handshake failed", "")
	errBusy      = refuse("too many TLS handshakes under way", "raise --tls-max-handshakes (netty.server.outstandingHandshake.limit)")
	errSlow      = refuse("the client took too long over the TLS handshake while others waited",
		"raise --tls-max-handshakes (netty.server.outstandingHandshake.limit), or look for a program that connects "+
			"and sends nothing")
	errNoFirstByte = refuse("the client sent nothing in time",
		"look for a program that connects and sends nothing, such as a port scan or a health check")
)

// tlsRecord is the first byte of a TLS handshake. No request begins with it: it
// would be far longer than jute.maxbuffer allows.
const tlsRecord = 0x16

// slowHandshakeTimeout is how long a handshake may take while others need its slot.
const slowHandshakeTimeout = 2 * time.Second

// detectTransport finds out whether the client uses TLS, and performs the handshake if so.
func (c *Conn) detectTransport() error {
	if c.transport == Plain {
		c.hub.stats.countPlain(c.addr, c.inProcess)
		return nil
	}
	slow, err := c.hub.handshakes.enter(c)
	if slow != nil || err != nil {
		c.hub.stats.count(func(s *Stats) { s.Exceeded++ })
	}
	if slow != nil {
		slow.abort(errSlow)
	}
	if err != nil {
		return err
	}
	defer c.hub.handshakes.leave(c)
	limit := c.o.HandshakeTimeout
	if c.transport == Either {
		limit = c.o.TLS.Detect
	}
	if err := c.setDeadline(limit); err != nil {
		return err
	}
	if err := c.in.fill(); err != nil {
		switch {
		case c.hub.draining():
			return errNotServing
		case c.ctx.Err() == nil && isTimeout(err):
			return errNoFirstByte
		}
		return err
	}
	switch first := c.in.buf[0]; {
	case first == tlsRecord:
		return c.handshakeTLS()
	case c.transport == Either:
		c.hub.stats.countPlain(c.addr, c.inProcess)
		return c.nc.SetDeadline(time.Time{})
	}
	return errPlaintext
}

// handshakeTLS wraps the connection in TLS, and adds the client's certificate to its identity. Deadlines and
// Close still use the underlying connection, so that closing never waits for a TLS close_notify.
func (c *Conn) handshakeTLS() error {
	if err := c.setDeadline(c.o.HandshakeTimeout); err != nil {
		return err
	}
	begun := bytes.Clone(c.in.buf)
	secure := tls.Server(&replayedConn{Conn: c.nc, r: io.MultiReader(bytes.NewReader(begun), c.nc)}, c.o.TLS.Config)
	if err := secure.HandshakeContext(context.Background()); err != nil { // abort interrupts it
		if c.ctx.Err() != nil || c.hub.draining() {
			return errNotServing
		}
		c.hub.stats.count(func(s *Stats) { s.FailedHandshakes, s.AuthFailed = s.FailedHandshakes+1, s.AuthFailed+1 })
		c.noteFailedHandshake(err)
		return fmt.Errorf("%w: %w", errHandshake, err)
	}
	if err := c.nc.SetDeadline(time.Time{}); err != nil {
		return err
	}
	c.in.r, c.in.buf, c.in.at = secure, c.in.buf[:0], 0
	c.out.useTLS(secure)
	if checked := secure.ConnectionState().VerifiedChains; len(checked) > 0 {
		identity := c.o.Auth.Certified(*c.identity.Load(), checked[0][0])
		c.identity.Store(&identity)
	}
	return nil
}

// setDeadline gives the client limit more time. It fails if the server is draining, because it may just have
// overwritten the deadline that Drain set.
func (c *Conn) setDeadline(limit time.Duration) error {
	if err := c.nc.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	if c.hub.draining() {
		return errNotServing
	}
	return nil
}

// replayedConn is a connection that replays the bytes already read from it.
type replayedConn struct {
	net.Conn
	r io.Reader
}

// Read implements io.Reader.
func (r *replayedConn) Read(b []byte) (int, error) { return r.r.Read(b) }

// handshakes holds the connections whose handshake is in progress, in order of arrival.
type handshakes struct {
	limit int
	mu    sync.Mutex
	order []*Conn // guarded by mu; never longer than limit
}

// enter adds c. At the limit, c replaces a slow connection, which the caller must abort.
func (h *handshakes) enter(c *Conn) (slow *Conn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.order) >= h.limit {
		if slow = h.order[0]; c.since.Sub(slow.since) < slowHandshakeTimeout {
			return nil, errBusy
		}
		h.order = slices.Delete(h.order, 0, 1)
	}
	h.order = append(h.order, c)
	return slow, nil
}

// leave removes c, if it is present.
func (h *handshakes) leave(c *Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.order = slices.DeleteFunc(h.order, func(other *Conn) bool { return other == c })
}

func (h *handshakes) count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.order)
}

func isTimeout(err error) bool {
	var t net.Error
	return errors.As(err, &t) && t.Timeout()
}
