package relay

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"testing"

	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/record"
)

func withKey(key byte) Trust {
	return Trust{Secret: func() *record.Secret { return &record.Secret{key} }}
}

func withSecret(t *testing.T, shared string) Trust {
	t.Helper()
	files, err := peers.Secrets{[]byte(shared)}.Certify("zk1")
	if err != nil {
		t.Fatal(err)
	}
	trust := withKey(7)
	trust.Members = &Members{
		Authorities: x509.NewCertPool(),
		Certificate: func() (*tls.Certificate, error) {
			pair, err := tls.X509KeyPair(files.Chain, files.Key)
			return &pair, err
		},
	}
	trust.Members.Authorities.AppendCertsFromPEM(files.Authorities)
	return trust
}

// handshakeBetween returns the errors of both sides of a handshake.
func handshakeBetween(t *testing.T, client, server Trust) error {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	shake := func(trust Trust, side func(net.Conn, *tls.Config) *tls.Conn, nc net.Conn) error {
		config, err := trust.QuestionConfig()
		if err != nil {
			return err
		}
		return side(nc, config).HandshakeContext(t.Context())
	}
	dialed, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer dialed.Close()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	served := make(chan error, 1)
	go func() { served <- shake(server, tls.Server, accepted) }()
	return errors.Join(shake(client, tls.Client, dialed), <-served)
}

func TestWhoTrustsWhom(t *testing.T) {
	member := withSecret(t, "new")
	for name, c := range map[string]struct {
		a, b Trust
		want bool
	}{
		"two members":                       {member, member, true},
		"a member and the old secret":       {member, withSecret(t, "old"), false},
		"a member and the key":              {member, withKey(7), false},
		"two servers on an external etcd":   {withKey(7), withKey(7), true},
		"servers of two different prefixes": {withKey(7), withKey(8), false},
	} {
		for _, err := range []error{handshakeBetween(t, c.a, c.b), handshakeBetween(t, c.b, c.a)} {
			if (err == nil) != c.want {
				t.Errorf("%s: the handshake ends with %v; want it to succeed: %v", name, err, c.want)
			}
		}
	}
}
