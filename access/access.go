package access

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// Access is what a client brings. The zero value is plaintext without SASL.
type Access struct {
	// TLS gives the client's side for each connection, so that files may be renewed;
	// it must not be changed afterwards. Without a ServerName there the server's
	// certificate must have the host of its address. nil: plaintext.
	TLS func() (*tls.Config, error)
	// SASL begins an exchange with the server at a host, which Dial waits for; nil:
	// none. sasl.Password.Begin is for passwords, kerberos.Client.For for tickets.
	SASL func(ctx context.Context, host string) (Exchange, error)
}

// Exchange is the client's side of one exchange of SASL.
type Exchange interface {
	// Step takes the server's token, nil at first, and returns the client's. It is
	// called until it is done; a nil answer is not sent then.
	Step(challenge []byte) (answer []byte, done bool, err error)
}

// Fixed is for Access.TLS where nothing changes.
func Fixed(c *tls.Config) func() (*tls.Config, error) {
	return func() (*tls.Config, error) { return c, nil }
}

// Dial connects to a server, and shakes hands if that is wanted. The error is
// net.Dialer's, an *Error, or TLS's and SASL's own. It tries all addresses of a name, in a random order.
func (a Access) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	raw, err := hosts.Dial(ctx, network, address)
	if err != nil || a.TLS == nil && a.SASL == nil {
		return raw, err
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		raw.Close()
		return nil, err
	}
	c := &conn{Conn: raw}
	if a.TLS != nil {
		if err := a.shake(ctx, c, host); err != nil {
			raw.Close()
			return nil, err
		}
	}
	if a.SASL != nil {
		hosts.AwaitsCredentials(ctx)
		if c.sasl, err = a.SASL(ctx, host); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// shake puts TLS between c and what it was so far.
func (a Access) shake(ctx context.Context, c *conn, host string) error {
	config, err := a.TLS()
	if err != nil {
		return err
	}
	config = config.Clone()
	if config.ServerName == "" {
		config.ServerName = host
	}
	if config.GetClientCertificate == nil && len(config.Certificates) == 0 {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			c.asked = true
			return &tls.Certificate{}, nil
		}
	}
	secure := tls.Client(c.Conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		if ctx.Err() != nil {
			return fmt.Errorf("the TLS handshake did not finish: %w", ctx.Err())
		}
		return explain(err, shaking, c.asked)
	}
	c.Conn, c.secure = secure, true
	return nil
}

// Secure says whether a server speaks TLS, whoever it is: for hints to those who
// came without.
func Secure(ctx context.Context, address string) bool {
	raw, err := hosts.Dial(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer raw.Close()
	// Nothing is said to the server, so that it does not matter who it is.
	err = tls.Client(raw, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(ctx)
	var said *net.OpError
	return err == nil || errors.As(err, &said) && said.Op == remote
}
