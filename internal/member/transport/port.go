package transport

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file lets one TCP port carry all traffic between members. It looks at the first bytes of each connection, and
// hands the connection to one of three listeners: plain HTTP, TLS, or the relay for forwarded writes, which has its own
// TLS. It reads at most one TLS record to decide, and closes a connection that sends nothing.

const (
	// AcceptTimeout bounds each read and write of HTTP and TLS connections. etcd relies on it to notice broken streams.
	AcceptTimeout = 5 * time.Second

	tlsHandshake     = 0x16
	tlsHeaderBytes   = 5
	maxHelloBytes    = 4 << 10
	acceptRetryDelay = 100 * time.Millisecond
)

// Port is a listening port.
type Port struct {
	// Plain, TLS and Relay accept the connections of each kind. A connection for a closed listener is closed.
	Plain, TLS, Relay *Listener

	listener net.Listener
	protocol []byte
	timeout  time.Duration // for Plain and TLS
	open     connections   // owned by the accept goroutine
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// listen opens the port. A connection goes to Relay if its TLS hello asks for the application protocol relayProtocol.
func listen(address, relayProtocol string) (*Port, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &Port{Plain: newListener(l.Addr()), TLS: newListener(l.Addr()), timeout: AcceptTimeout}
	return start(p, l, relayProtocol), nil
}

// Split divides the connections of l between two listeners: Relay accepts those that ask for protocol, and TLS all
// the others. These connections have no timeout.
func Split(l net.Listener, protocol string) *Port {
	rest := newListener(l.Addr())
	return start(&Port{Plain: rest, TLS: rest}, l, protocol)
}

func start(p *Port, l net.Listener, protocol string) *Port {
	p.Relay, p.listener, p.protocol = newListener(l.Addr()), l, []byte(protocol)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.open = connections{}
	p.running.Go(p.accept)
	return p
}

func (p *Port) accept() {
	for p.ctx.Err() == nil {
		c, err := p.listener.Accept()
		if err != nil {
			_ = timeouts.Sleep(p.ctx, acceptRetryDelay) // the error may be temporary, such as too many open files
			continue
		}
		p.track(c)
		p.running.Go(func() { p.route(c) })
	}
}

func (p *Port) route(c net.Conn) {
	defer context.AfterFunc(p.ctx, func() { _ = c.Close() })()
	peeked := &peekedConn{Conn: c, timeout: AcceptTimeout}
	r := bufio.NewReaderSize(peeked, maxHelloBytes)
	to := p.choose(r)
	first, _ := r.Peek(r.Buffered()) // cannot fail
	peeked.first = first
	if to == p.Relay || p.timeout == 0 {
		peeked.timeout = 0 // the receiver sets its own deadlines
		_ = c.SetDeadline(time.Time{})
	}
	if to == nil || !to.offer(peeked) {
		_ = c.Close()
	}
}

// choose picks a listener by the first bytes of r. It returns nil if they do not arrive.
func (p *Port) choose(r *bufio.Reader) *Listener {
	header, err := r.Peek(tlsHeaderBytes)
	if err != nil {
		return nil
	}
	if header[0] != tlsHandshake {
		return p.Plain
	}
	hello, err := r.Peek(min(tlsHeaderBytes+int(binary.BigEndian.Uint16(header[3:])), maxHelloBytes))
	switch {
	case err != nil:
		return nil
	case bytes.Contains(hello, p.protocol):
		return p.Relay
	}
	return p.TLS
}

// Close closes the port and its listeners. Connections that were already accepted stay open.
func (p *Port) Close() error {
	p.cancel()
	err := p.listener.Close()
	for _, l := range []*Listener{p.Plain, p.TLS, p.Relay} {
		_ = l.Close() // never fails
	}
	p.running.Wait()
	return err
}

// Listener is a net.Listener for one kind of a Port's connections.
type Listener struct {
	address net.Addr
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func newListener(address net.Addr) *Listener {
	return &Listener{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
}

// offer passes c to Accept, and reports whether it was accepted within AcceptTimeout.
func (l *Listener) offer(c net.Conn) bool {
	select {
	case l.conns <- c:
		return true
	case <-l.closed:
	case <-time.After(AcceptTimeout):
	}
	return false
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *Listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr { return l.address }

// peekedConn is a connection whose first bytes have been read already.
type peekedConn struct {
	net.Conn
	first   []byte
	timeout time.Duration // for each read and write; 0 means none
}

func (c *peekedConn) Read(b []byte) (int, error) {
	if len(c.first) > 0 {
		n := copy(b, c.first)
		c.first = c.first[n:]
		return n, nil
	}
	if c.timeout > 0 {
		if err := c.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Read(b)
}

func (c *peekedConn) Write(b []byte) (int, error) {
	if c.timeout > 0 {
		if err := c.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(b)
}
