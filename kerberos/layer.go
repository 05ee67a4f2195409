package kerberos

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// The security layers of RFC 4752, 3.1.
const (
	noLayer   = 1
	integrity = 2
	privacy   = 4
)

// Layer protects the messages that follow an Exchange: it signs them (qop auth-int) or encrypts them (auth-conf). One
// goroutine may call Wrap while another calls Unwrap.
type Layer struct {
	wrap   func(from krb5.Side, sequence uint64, message []byte) ([]byte, error)
	unwrap func(from krb5.Side, token []byte) ([]byte, error)
	// sent and received are the sequence numbers of the last tokens.
	sent, received uint64
}

func newLayer(kind byte, key krb5.Key, sent, received uint64) *Layer {
	if kind == privacy {
		return &Layer{key.Seal, key.Unseal, sent, received}
	}
	return &Layer{key.Wrap, key.Unwrap, sent, received}
}

// Wrap returns the token for the next message to the server.
func (l *Layer) Wrap(message []byte) ([]byte, error) {
	l.sent++
	return l.wrap(krb5.Initiator, l.sent, message)
}

// Unwrap returns the message in the server's next token. The error matches ErrServer, and means that the token was
// modified, replayed or sent out of order.
func (l *Layer) Unwrap(token []byte) ([]byte, error) {
	message, err := l.unwrap(krb5.Acceptor, token)
	if err != nil {
		return nil, fmt.Errorf("%w sent %w", ErrServer, err)
	}
	if got := krb5.Number(token); got != l.received+1 {
		return nil, fmt.Errorf("%w sent message %d after message %d", ErrServer, got, l.received)
	}
	l.received++
	return message, nil
}
