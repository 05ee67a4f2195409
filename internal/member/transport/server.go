package transport

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	etcdtransport "go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
)

// This file serves a member's peer port. The port opens before etcd starts, and serves the member's handshake from then
// on. etcd has no listener of its own, so every request to it passes through Server, which decides who may connect.

const (
	// maxCallers exceeds the number of members in a quorum.
	maxCallers = 8
	// requestTimeout bounds a request on the peer port. Raft snapshots take the longest. etcd uses the same limit.
	requestTimeout = 5 * time.Minute
)

// ServerConfig describes a peer port.
type ServerConfig struct {
	Member peers.Options
	Place  peers.Place
	TLS    etcdtransport.TLSInfo
	// Handshake returns the server's current handshake.
	Handshake func() *bootstrap.Handshake
}

// Server serves a member's peer port.
type Server struct {
	// NewServer sets these fields, and they never change.
	config  ServerConfig
	port    *Port
	members *relay.Members
	http    *http.Server
	serving sync.WaitGroup

	// etcd is what Attach has last set. While it is nil, only probes succeed.
	etcd atomic.Pointer[Etcd]

	mu sync.Mutex // guards the maps below
	// callers has, by peer URL, when an etcd that is not in this server's quorum last called. It has at most maxCallers
	// entries, and only CallersSince removes them.
	callers map[string]time.Time
	// reachedBy has the addresses of the first maxCallers servers that have called. It never shrinks.
	reachedBy map[string]bool
	// plainConns has the open connections without TLS.
	plainConns map[net.Conn]bool
}

// Etcd handles all requests other than probes while a member's etcd runs.
type Etcd struct {
	http.Handler
	Quorum string
}

// NewServer opens the peer port.
func NewServer(c ServerConfig) (_ *Server, err error) {
	s := &Server{config: c, callers: map[string]time.Time{}, plainConns: map[net.Conn]bool{}}
	s.reachedBy = map[string]bool{}
	if s.members, err = s.relayMembers(); err != nil {
		return nil, fmt.Errorf("%w: TLS between members: %w", fault.ErrCluster, err)
	}
	if s.port, err = listen(c.Place.Listen.Host, relay.Protocol); err != nil {
		return nil, listenError(c.Place.Listen.Host, err)
	}
	s.http = &http.Server{
		Handler: s, ReadTimeout: requestTimeout, ErrorLog: log.New(io.Discard, "", 0), ConnState: s.track,
	}
	l, err := s.listenTLS()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: TLS between members: %w", fault.ErrCluster, err), s.Close())
	}
	s.serving.Go(func() { _ = s.http.Serve(l) })
	s.serving.Go(func() { _ = s.http.Serve(s.port.Plain) })
	return s, nil
}

// Attach passes requests on to e from now on. nil means that etcd no longer runs.
func (s *Server) Attach(e *Etcd) { s.etcd.Store(e) }

// Relay returns the listener for forwarded writes.
func (s *Server) Relay() net.Listener {
	return relay.Listener{Listener: s.port.Relay, Members: s.members}
}

// EnforceTLS closes the connections without TLS as soon as the member no longer accepts them.
func (s *Server) EnforceTLS() {
	if !s.acceptsPlain() {
		s.closePlain()
	}
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch e := s.etcd.Load(); {
	case r.TLS == nil && !s.acceptsPlain():
		http.Error(w, "this peer port requires TLS", http.StatusUpgradeRequired)
	case r.URL.Path == handshakePath:
		s.noteReached(r.Header.Get(fromHeader))
		_ = json.NewEncoder(w).Encode(s.config.Handshake()) // the caller may have gone
	case e == nil:
		s.noteCaller(r, "")
		http.Error(w, "this member has not started its etcd yet", http.StatusServiceUnavailable)
	default:
		s.noteCaller(r, e.Quorum)
		e.ServeHTTP(w, r)
	}
}

func listenError(address string, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("the peer address %s is in use; stop what listens there, or choose another", address)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("this machine does not have the peer address %s; check --name, or set --listen-peer", address)
	}
	return fmt.Errorf("listen for the other members: %w", err)
}

// noteCaller records a calling etcd whose cluster ID differs from quorum. Such a caller counts this server as a
// member of another quorum.
func (s *Server) noteCaller(r *http.Request, quorum string) {
	url, theirs := embedded.Caller(r)
	s.noteReached(url)
	if url == "" || theirs == quorum {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.callers[url]; known || len(s.callers) < maxCallers {
		s.callers[url] = time.Now()
	}
}

// noteReached records that the server at a peer URL can reach this one.
func (s *Server) noteReached(url string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if url != "" && len(s.reachedBy) < maxCallers {
		s.reachedBy[bootstrap.Address(url)] = true
	}
}

// CalledBy reports whether the server at a peer URL has called since the port was opened.
func (s *Server) CalledBy(url string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reachedBy[bootstrap.Address(url)]
}

// CallersSince returns the peer URLs that noteCaller has recorded since the given time, and forgets older ones.
func (s *Server) CallersSince(since time.Time) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.callers, func(_ string, last time.Time) bool { return last.Before(since) })
	return slices.Sorted(maps.Keys(s.callers))
}

// Close closes the port and its connections.
func (s *Server) Close() error {
	err := s.port.Close()
	_ = s.http.Close() // its listeners are closed already
	s.serving.Wait()
	return err
}

// listenTLS returns the listener for connections that begin with TLS.
func (s *Server) listenTLS() (net.Listener, error) {
	if s.config.Member.SecretFile == "" { // this listener checks the caller's address against its certificate
		return etcdtransport.NewTLSListener(s.port.TLS, &s.config.TLS)
	}
	config, err := s.config.TLS.ServerConfig()
	if err != nil {
		return nil, err
	}
	config.NextProtos = nil
	return tls.NewListener(s.port.TLS, config), nil
}

// relayMembers returns the credentials of the peer port in the form that the relay needs.
func (s *Server) relayMembers() (*relay.Members, error) {
	config, err := s.config.TLS.ServerConfig()
	if err != nil {
		return nil, err
	}
	return &relay.Members{
		Certificate: func() (*tls.Certificate, error) { return config.GetCertificate(nil) },
		Authorities: config.ClientCAs,
	}, nil
}

// acceptsPlain reports whether the port accepts connections without TLS. It does so only until all members of an
// unencrypted quorum have the secret.
func (s *Server) acceptsPlain() bool { return s.config.Handshake().AcceptsPlain() }

func (s *Server) track(c net.Conn, state http.ConnState) {
	if _, encrypted := c.(*tls.Conn); encrypted {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.plainConns[c] = true; state == http.StateClosed {
		delete(s.plainConns, c)
	}
}

// closePlain closes the connections without TLS. Raft's connections would otherwise stay open forever.
func (s *Server) closePlain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.plainConns {
		_ = c.Close()
	}
}
