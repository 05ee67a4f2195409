package zkserver

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

var errNoTLS = errors.New("shim: a listener for TLS needs Config.TLS")

// Serve takes clients from l until Drain or Close, after which it returns nil,
// or until l fails. It closes l. It may be called for several listeners.
func (s *Server) Serve(l net.Listener) error { return s.serve(l, conn.Plain) }

// ServeTLS is Serve for clients that speak TLS, by Config.TLS.
func (s *Server) ServeTLS(l net.Listener) error { return s.serve(l, conn.Secure) }

// ServeBoth is Serve for clients that speak TLS and for those that do not
// (client.portUnification).
func (s *Server) ServeBoth(l net.Listener) error { return s.serve(l, conn.Either) }

func (s *Server) serve(l net.Listener, speech conn.Transport) error {
	defer l.Close()
	if speech != conn.Plain && s.cfg.TLS == nil {
		return errNoTLS
	}
	if !s.listeners.add(l, speech) {
		return nil
	}
	pause := time.Duration(0)
	for {
		nc, err := l.Accept()
		switch {
		case err == nil:
			pause = 0
			s.hub.Serve(nc, speech)
			continue
		case s.listeners.stopped():
			return nil
		}
		// Too many open files, and the like, may pass.
		var temporary interface{ Temporary() bool }
		if !errors.As(err, &temporary) || !temporary.Temporary() {
			return err
		}
		pause = min(max(2*pause, 5*time.Millisecond), time.Second)
		s.log.Error().Err(err).Stringer("listen", l.Addr()).Msg("cannot accept a connection")
		wait(s.ctx, pause)
	}
}

// listenerSet holds the listeners that Serve has been given.
type listenerSet struct {
	mu   sync.Mutex // guards open and the ports
	open map[net.Listener]struct{}
	// port is the first TCP port that accepts plaintext, and securePort the first that accepts only TLS.
	port, securePort int
	// listening means that there has been a listener, and stopping that no more are accepted. Both are set under mu,
	// read without it, and never cleared.
	listening, stopping atomic.Bool
}

// add records l. It returns false if the server is stopping.
func (ls *listenerSet) add(l net.Listener, speech conn.Transport) bool {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.stopped() {
		return false
	}
	ls.open[l] = struct{}{}
	ls.listening.Store(true)
	port := &ls.port
	if speech == conn.Secure {
		port = &ls.securePort
	}
	if tcp, ok := l.Addr().(*net.TCPAddr); ok && *port == 0 {
		*port = tcp.Port
	}
	return true
}

func (ls *listenerSet) stopped() bool { return ls.stopping.Load() }

// stop closes all listeners, and makes add refuse new ones.
func (ls *listenerSet) stop() {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.stopping.Store(true)
	for l := range ls.open {
		_ = l.Close()
	}
	clear(ls.open)
}

// Dial connects to the server without a socket: what is written to the result
// reaches the server as from a client at 127.0.0.1, which no limit of
// connections applies to. Writing blocks until the server reads. It suits a
// client library's dialer. A session that is opened over it is not meant to outlive the
// process: when that dies, it ends a timeout after the server's last sign of life, where
// others have a timeout from when the server was found to be gone.
func (s *Server) Dial(ctx context.Context) (net.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.listeners.stopped() {
		return nil, serving.ErrClosed
	}
	client, server := net.Pipe()
	s.hub.Serve(server, conn.Plain)
	return client, nil
}

// Drain stops taking clients, answers what they have asked, and closes their
// connections; their sessions can be resumed elsewhere, or here after a restart.
// It returns ctx's error if that ends first. Where the store is out of reach (Health)
// nothing can be answered, and it does not wait for more than a second. Close follows in
// either case.
func (s *Server) Drain(ctx context.Context) error {
	s.listeners.stop()
	err := s.hub.Drain(ctx)
	if s.Health() == nil {
		_, _ = s.AwaitStore(ctx) // or the next start does it
	}
	return err
}

// AwaitStore returns when the store has everything that clients were answered. Until resume that stays so: a
// Config.Journal is not used.
func (s *Server) AwaitStore(ctx context.Context) (resume func(), err error) {
	return s.committer.BypassJournal(ctx)
}
