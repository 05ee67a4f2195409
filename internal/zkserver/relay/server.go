package relay

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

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
		heard := c.heard.Load()
		if heard == nil {
			continue
		}
		all++
		if time.Since(*heard) < servingTimeout {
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
