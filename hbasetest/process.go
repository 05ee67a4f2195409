package hbasetest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/quorum"
)

// sessionTimeout is HBase's default.
const sessionTimeout = 90 * time.Second

// process is a master or a region server. All its connections pause and die with it.
type process struct {
	name    payload.ServerName
	role    string // such as master:16000, with which HBase signs its znodes
	session *quorum.Session
	alive   context.Context
	kill    func()
	buried  chan error // gets the result of Cluster.bury

	mu     sync.Mutex
	pauses int
	thawed chan struct{} // closed when the last pause ends
}

// start starts a process with a port and a session, but no znode yet.
func (c *Cluster) start(role string, newServer func(payload.ServerName) *hbaserpc.Server) *process {
	c.t.Helper()
	port := c.listen()
	p := &process{buried: make(chan error, 1)}
	p.name = payload.ServerName{Host: "127.0.0.1", Port: uint16(port.Addr().(*net.TCPAddr).Port), StartCode: c.nextID()}
	p.role = fmt.Sprint(role, ":", p.name.Port)
	server := newServer(p.name)
	alive, die := context.WithCancel(c.ctx)
	p.alive, p.kill = alive, func() {
		die()
		server.Close()
		_ = port.Close() // Serve may not have begun
	}
	c.running.Go(func() { _ = server.Serve(listener{port, p}) }) // until it is closed
	c.t.Cleanup(p.kill)
	var err error
	p.session, err = quorum.Connect(c.ctx, quorum.Options{
		Timeout: sessionTimeout,
		Dial: func(ctx context.Context) (net.Conn, error) {
			if err := alive.Err(); err != nil {
				return nil, err
			}
			return p.own(new(net.Dialer).DialContext(ctx, "tcp", c.address))
		},
	})
	c.need(err)
	c.t.Cleanup(func() {
		p.kill()
		p.session.Close()
	})
	return p
}

func (p *process) pause() (resume func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pauses++; p.pauses == 1 {
		p.thawed = make(chan struct{})
	}
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.pauses--; p.pauses == 0 {
			close(p.thawed)
		}
	})
}

// await waits while the process is paused. It fails if the process is dead.
func (p *process) await() error {
	p.mu.Lock()
	paused, thawed := p.pauses > 0, p.thawed
	p.mu.Unlock()
	if paused {
		select {
		case <-thawed:
		case <-p.alive.Done():
		}
	}
	return p.alive.Err()
}

// own makes a new connection one of the process.
func (p *process) own(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &conn{c, p, context.AfterFunc(p.alive, func() { _ = c.Close() })}, nil
}

type listener struct {
	net.Listener
	of *process
}

func (l listener) Accept() (net.Conn, error) { return l.of.own(l.Listener.Accept()) }

// conn sends nothing while its process is paused.
type conn struct {
	net.Conn
	of     *process
	disown func() bool
}

func (c *conn) Write(b []byte) (int, error) {
	if err := c.of.await(); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

func (c *conn) Close() error {
	c.disown()
	return c.Conn.Close()
}
