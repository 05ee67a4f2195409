package relay

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
)

// This file authenticates both sides of a connection with TLS. The application protocol name (ALPN) includes the
// writer's id and term, so the handshake fails if either has changed.

const handshakeTimeout = time.Second

// Protocol is the prefix of the application protocol name (ALPN) in each TLS hello. A port that also carries other
// traffic uses it to recognise relay connections.
const Protocol = "hqrelay4/"

// protocol returns the application protocol name on which both sides must agree. It identifies the wire format, the
// writer and its term.
func protocol(to record.Head) string {
	return Protocol + to.Writer.ID + "/" + strconv.FormatInt(int64(to.Term), 16)
}

// QuestionProtocol is the application protocol of connections between servers that carry requests other than writes.
const QuestionProtocol = Protocol + "questions/"

// QuestionConfig returns the TLS configuration for either side of one QuestionProtocol connection.
func (t Trust) QuestionConfig() (*tls.Config, error) { return t.config(QuestionProtocol) }

// handshake performs the TLS handshake on nc. side is tls.Client or tls.Server.
func (t Trust) handshake(ctx context.Context, nc net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, to record.Head,
) (*tls.Conn, error) {
	config, err := t.config(protocol(to))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := side(nc, config)
	return conn, conn.HandshakeContext(ctx)
}

// memberServerName is the server name in the hello of a server that has a member's certificate. Release 1.8.0
// reads it.
const memberServerName = "member.hquorum"

var (
	errWrongSecret         = errors.New("relay: the other side does not know the secret")
	errNoSecret            = errors.New("relay: the store holds no secret yet")
	errNoMemberCertificate = errors.New("relay: the other side has no member's certificate")
)

// Members holds the credentials with which the members of a quorum recognise each other at their peer ports.
type Members struct {
	Certificate func() (*tls.Certificate, error)
	Authorities *x509.CertPool
}

// Listener is a listener that accepts only Members.
type Listener struct {
	net.Listener
	Members *Members
}

// MembersOf returns the Members of a Listener, and nil for any other listener.
func MembersOf(l net.Listener) *Members {
	guarded, _ := l.(Listener)
	return guarded.Members
}

// Trust decides how servers prove who they are.
type Trust struct {
	// Secret returns the secret in the store, or nil if there is none. It never changes, and every copy of the data
	// has it.
	Secret func() *record.Secret
	// Members, if set, is used for authentication instead of Secret.
	Members *Members
}

// config returns the TLS configuration for either side of one connection.
func (t Trust) config(protocol string) (*tls.Config, error) {
	secret := t.Secret()
	if secret == nil {
		return nil, errNoSecret
	}
	p := &authenticator{members: t.Members, key: ed25519.NewKeyFromSeed(secret[:])}
	config := &tls.Config{
		MinVersion:                  tls.VersionTLS13,
		NextProtos:                  []string{protocol},
		GetCertificate:              func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.present() },
		GetClientCertificate:        func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return p.present() },
		ClientAuth:                  tls.RequireAnyClientCert,
		InsecureSkipVerify:          true, //nolint:gosec // VerifyConnection checks the certificate
		VerifyConnection:            p.verify,
		SessionTicketsDisabled:      true,
		DynamicRecordSizingDisabled: true,
	}
	if t.Members != nil {
		config.ServerName = memberServerName
	}
	return config, nil
}

// authenticator presents one side's certificate in a handshake, and verifies the other side's.
type authenticator struct {
	members *Members
	key     ed25519.PrivateKey
}

func (p *authenticator) present() (*tls.Certificate, error) {
	if p.members != nil {
		return p.members.Certificate()
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, p.key.Public(), p.key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: p.key}, err
}

func (p *authenticator) verify(state tls.ConnectionState) error {
	leaf := state.PeerCertificates[0]
	if p.key.Public().(ed25519.PublicKey).Equal(leaf.PublicKey) {
		if p.members != nil {
			return errNoMemberCertificate
		}
		return nil
	}
	if p.members == nil {
		return errWrongSecret
	}
	o := x509.VerifyOptions{
		Roots: cmp.Or(p.members.Authorities, x509.NewCertPool()), Intermediates: x509.NewCertPool(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, link := range state.PeerCertificates[1:] {
		o.Intermediates.AddCert(link)
	}
	if _, err := leaf.Verify(o); err != nil {
		return fmt.Errorf("%w: %w", errWrongSecret, err)
	}
	return nil
}
