package away

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// mode is what a link does with connections.
type mode int

const (
	passes  mode = iota
	hangs        // takes connections and bytes, and passes nothing on until it passes again
	refuses      // resets all connections, and each new one
)

// link stands between clients and a server.
type link struct {
	to       string
	listener net.Listener
	running  sync.WaitGroup

	mu     sync.Mutex
	change sync.Cond // of mode
	mode   mode
	closed bool
	conns  map[*net.TCPConn]struct{}
}

func newLink(t *testing.T, to string) *link {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	k := &link{to: to, listener: l, conns: map[*net.TCPConn]struct{}{}}
	k.change.L = &k.mu
	k.running.Go(k.accept)
	t.Cleanup(k.close)
	return k
}

func (k *link) addr() string { return k.listener.Addr().String() }

func (k *link) set(m mode) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mode = m
	k.change.Broadcast()
	if m == refuses {
		k.resetAll()
	}
}

// resetAll ends all connections with RST. k.mu is held.
func (k *link) resetAll() {
	for c := range k.conns {
		_ = c.SetLinger(0)
		c.Close()
	}
}

func (k *link) close() {
	k.listener.Close()
	k.mu.Lock()
	k.closed = true
	k.change.Broadcast()
	k.resetAll()
	k.mu.Unlock()
	k.running.Wait()
}

func (k *link) accept() {
	for {
		nc, err := k.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			k.running.Go(func() { k.serve(nc.(*net.TCPConn)) })
		}
	}
}

func (k *link) serve(client *net.TCPConn) {
	if !k.add(client) || !k.open() {
		return
	}
	nc, err := net.DialTimeout("tcp", k.to, time.Second)
	if err != nil || !k.add(nc.(*net.TCPConn)) {
		client.Close()
		return
	}
	server := nc.(*net.TCPConn)
	k.running.Go(func() { k.pass(client, server) })
	k.pass(server, client)
}

// add keeps c until the link is reset; false means that it is.
func (k *link) add(c *net.TCPConn) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mode == refuses || k.closed {
		_ = c.SetLinger(0)
		c.Close()
		return false
	}
	k.conns[c] = struct{}{}
	return true
}

// open waits until the link no longer hangs; false means that it is closed.
func (k *link) open() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.mode == hangs && !k.closed {
		k.change.Wait()
	}
	return !k.closed
}

// pass passes on what comes from one to the other.
func (k *link) pass(from, to *net.TCPConn) {
	defer func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.conns, from)
		from.Close()
		to.Close()
	}()
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 && k.open() {
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

func TestLink(t *testing.T) {
	suite.In(t, suite.Faults)
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() {
		for {
			c, err := echo.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(c, c) }()
		}
	}()
	k := newLink(t, echo.Addr().String())
	c, err := net.Dial("tcp", k.addr())
	if err != nil {
		t.Fatal(err)
	}
	say := func() error {
		if _, err := c.Write([]byte("x")); err != nil {
			return err
		}
		_, err := io.ReadFull(c, make([]byte, 1))
		return err
	}
	if err := say(); err != nil {
		t.Fatal(err)
	}
	k.set(hangs)
	_ = c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if err := say(); err == nil {
		t.Error("a link that hangs passes bytes on")
	}
	k.set(passes)
	_ = c.SetReadDeadline(time.Now().Add(10 * time.Second))
	if _, err := io.ReadFull(c, make([]byte, 1)); err != nil {
		t.Errorf("what waited has not come: %v", err)
	}
	k.set(refuses)
	if err := say(); err == nil {
		t.Error("a link that refuses keeps its connections")
	}
	if c, err = net.Dial("tcp", k.addr()); err == nil {
		err = say()
	}
	if err == nil {
		t.Error("a link that refuses takes connections")
	}
}
