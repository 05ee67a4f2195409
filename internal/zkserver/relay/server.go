package relay

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file is the writer's side. It accepts connections from other servers, submits their writes to the Committer, and
// sends heartbeats for as long as its term lasts.

// maxConns limits the connections of a Server. A quorum has only a few servers.
const maxConns = 64

// Options configures a Server. All fields except Members and Log are required.
type Options struct {
	Committer *commit.Committer
	Replica   *replica.Replica
	Members   *Members // as in Trust
	Log       zerolog.Logger
}

// Server accepts writes from other servers.
type Server struct {
	o       Options
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex
	listeners map[net.Listener]struct{}
	conns     map[*conn]struct{}
	suspended bool
	closing   bool
}

// NewServer returns a Server without listeners. Call Serve to add one.
func NewServer(o Options) *Server {
	s := &Server{o: o, listeners: map[net.Listener]struct{}{}, conns: map[*conn]struct{}{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Serve accepts connections from l in the background until Close, and then closes l.
func (s *Server) Serve(l net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		_ = l.Close()
		return
	}
	s.listeners[l] = struct{}{}
	s.running.Go(func() { s.accept(l) })
}

func (s *Server) accept(l net.Listener) {
	defer l.Close()
	for s.ctx.Err() == nil {
		nc, err := l.Accept()
		if err == nil {
			s.serveConn(nc)
			continue
		}
		_ = timeouts.Sleep(s.ctx, 100*time.Millisecond) // the error may be temporary, like "too many open files"
	}
}

func (s *Server) serveConn(nc net.Conn) {
	c := newConn(s, nc)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing || s.suspended || len(s.conns) >= maxConns {
		_ = nc.Close()
		return
	}
	s.conns[c] = struct{}{}
	s.running.Go(func() {
		c.run()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c)
	})
}

// servingTimeout is how long after its last frame a server still counts as serving clients.
const servingTimeout = 10 * time.Second

// Followers returns how many servers are connected to forward their writes, and how many of those have recently
// announced that they serve clients.
func (s *Server) Followers() (all, serving int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		lastFrameAt := c.lastFrameAt.Load()
		if lastFrameAt == nil {
			continue
		}
		all++
		if time.Since(*lastFrameAt) < servingTimeout {
			serving++
		}
	}
	return all, serving
}

// Suspend closes all connections and refuses new ones until Resume. Call it when the store is unreachable, so that the
// other servers write to the store themselves.
func (s *Server) Suspend() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspended = true
	s.closeConns()
}

// Resume ends a Suspend.
func (s *Server) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspended = false
}

// closeConns closes all connections. s.mu must be held.
func (s *Server) closeConns() {
	for c := range s.conns {
		c.close()
	}
}

// Close closes all listeners and connections, and waits for their goroutines.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closing = true
	for l := range s.listeners {
		_ = l.Close()
	}
	s.closeConns()
	s.mu.Unlock()
	s.cancel()
	s.running.Wait()
	return nil
}

// conn is a connection from another server.
type conn struct {
	s           *Server
	nc          net.Conn        // the accepted connection
	tls         *tls.Conn       // on top of nc
	ctx         context.Context // for Committer.Submit
	cancel      context.CancelFunc
	term        znode.Zxid
	lastFrameAt atomic.Pointer[time.Time] // when the handshake or the last frame arrived; nil before the handshake
}

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{s: s, nc: nc}
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	return c
}

// run serves the connection until it ends.
func (c *conn) run() {
	defer c.close()
	trust := Trust{c.s.o.Replica.Secret, c.s.o.Members}
	head, me := c.s.o.Committer.Head()
	if trust.Secret() == nil || !me {
		return
	}
	var err error
	if c.tls, err = trust.handshake(c.ctx, c.nc, tls.Server, head); err != nil {
		c.s.o.Log.Warn().Err(err).Stringer("from", c.nc.RemoteAddr()).
			Str("hint", "only hquorum servers that share an etcd connect here (--relay-listen)").Msg(
			"a connection that is not from an hquorum server")
		return
	}
	c.term = head.Term
	c.s.o.Log.Info().Stringer("from", c.nc.RemoteAddr()).Msg("writing for another server")
	var heartbeats sync.WaitGroup
	heartbeats.Go(c.sendHeartbeats)
	err = c.readWrites()
	c.close()
	heartbeats.Wait()
	c.s.o.Log.Info().Err(err).Stringer("from", c.nc.RemoteAddr()).Msg("no longer writing for another server")
}

func (c *conn) close() {
	c.cancel()
	_ = c.nc.Close()
}

// readWrites submits the incoming writes until the connection ends.
func (c *conn) readWrites() error {
	r := bufio.NewReaderSize(c.tls, fullFrameBytes)
	for {
		now := time.Now()
		c.lastFrameAt.Store(&now)
		frame, err := proto.ReadFrame(r, maxFrameBytes)
		if err == nil {
			err = c.submit(frame)
		}
		if err != nil {
			return err
		}
	}
}

func (c *conn) submit(body []byte) error {
	cur := jute.NewCursor(body)
	sender := decodeString[string](&cur)
	for range cur.VectorLen(minRequestBytes) {
		w := &commit.Write{Term: c.term, Request: decodeRequest(&cur)}
		if cur.Err() != nil {
			break
		}
		w.Request.ForwardedBy.Server = sender
		if err := c.s.o.Committer.Submit(c.ctx, w); err != nil {
			return err
		}
	}
	if !cur.Done() {
		return errFrame
	}
	return nil
}

// sendHeartbeats sends heartbeats until this server's term or the connection ends.
func (c *conn) sendHeartbeats() {
	defer c.close()
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-c.ctx.Done():
			return
		}
		if head, me := c.s.o.Committer.Head(); !me || head.Term != c.term {
			return
		}
		if writeFrame(c.tls, proto.EndFrame(proto.BeginFrame(nil))) != nil {
			return
		}
	}
}
