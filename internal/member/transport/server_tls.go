package transport

import (
	"crypto/tls"
	"net"
	"net/http"

	"go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/zkserver/relay"
)

// listenTLS returns the listener for connections that begin with TLS.
func (s *Server) listenTLS() (net.Listener, error) {
	if s.config.Member.SecretFile == "" { // this listener checks the caller's address against its certificate
		return transport.NewTLSListener(s.port.TLS, &s.config.TLS)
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

// takesPlain reports whether the port accepts connections without TLS. It does so only until all members of an
// unencrypted quorum have the secret.
func (s *Server) takesPlain() bool { return s.config.Greeting().TakesPlain() }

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
