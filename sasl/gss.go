package sasl

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// noLayer is the only security layer that is offered, none (RFC 4752, 3.3).
const noLayer = 1

// gssExchange is the server's side of GSSAPI: a ticket; if the client wants the
// server to prove itself, that proof and an empty token; the offer of no security
// layer; its acceptance. Which name the client wants to act under (authzid) does not
// count, as in ZooKeeper: the ticket's does.
type gssExchange struct {
	server  *Server
	stage   gssStage
	context gssContext
	id      string // what the names make of the client
}

type gssStage int

const (
	awaitsTicket gssStage = iota
	awaitsEmpty
	awaitsChoice
	spent
)

// gssContext is what both sides know behind the ticket.
type gssContext struct {
	client string
	key    krb5.Key
	// sequence is the number of the server's next message.
	sequence uint64
	// proof is the server's token for a client that wants one.
	proof []byte
}

// Step implements Exchange.
func (e *gssExchange) Step(token []byte) (Progress, error) {
	stage := e.stage
	e.stage = spent
	switch stage {
	case awaitsTicket:
		if len(token) == 0 {
			return Progress{}, refuse("the client wants DIGEST-MD5, but this server accepts Kerberos tickets " +
				"(GSSAPI): is there a ticket, or a keytab, in the client's JAAS section?")
		}
		var err error
		if e.context, err = e.server.kerberos.accept(token); err != nil {
			return Progress{}, err
		}
		// At the end it would be too late: Java's client does not wait for that answer.
		if e.id, err = e.server.names.of(e.context.client); err != nil {
			return Progress{}, refuse("%w", err)
		}
		if e.context.proof != nil {
			e.stage = awaitsEmpty
			return Progress{Answer: e.context.proof}, nil
		}
		return e.offer()
	case awaitsEmpty:
		if len(token) > 0 {
			return Progress{}, refuse("the client sent %d bytes where none were expected", len(token))
		}
		return e.offer()
	case awaitsChoice:
		choice, err := e.context.key.Unwrap(krb5.Initiator, token)
		if err != nil {
			return Progress{}, refuse("%w", err)
		}
		if len(choice) < 4 || choice[0] != noLayer {
			return Progress{}, refuse("the client chose a security layer that is not offered: " +
				"ZooKeeper's protocol has none, use TLS")
		}
		return Progress{Done: true, ID: e.id}, nil
	}
	return Progress{}, refuse("this connection has already had its SASL exchange")
}

// offer answers with the security layers that there are.
func (e *gssExchange) offer() (Progress, error) {
	answer, err := e.context.key.Wrap(krb5.Acceptor, e.context.sequence, []byte{noLayer, 0, 0, 0})
	if err != nil {
		return Progress{}, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	e.stage = awaitsChoice
	return Progress{Answer: answer}, nil
}
