package kerberos

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// Exchange is the client's side of one authentication: a ticket, an empty token once
// the server has proved itself, and the choice of a security layer.
type Exchange struct {
	stage    stage
	ticket   *ticket
	client   string
	service  string
	who      types.Authenticator
	first    []byte   // the token with the ticket
	session  krb5.Key // the KDC's
	key      krb5.Key // of messages
	sequence uint64
	layers   byte // that may be chosen
	layer    *Layer
}

type stage int

const (
	sendsTicket stage = iota
	awaitsProof
	awaitsOffer
	spent
)

// The flags of RFC 4121, 4.1.1: the server proves itself, messages are in order, may be
// checked, and could be encrypted, as Java's clients ask for.
const wanted = 2 | 4 | 8 | 16 | 32

// begin makes the first token of an exchange.
func begin(t *ticket, now time.Time) (*Exchange, error) {
	session, err := krb5.NewKey(t.key, "the session key")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoCredentials, err)
	}
	own := session.Another()
	number := krb5.Sequence()
	bound := make([]byte, 24) // no channel is bound
	bound[0] = 16
	binary.LittleEndian.PutUint32(bound[20:], wanted)
	now = now.UTC()
	who := types.Authenticator{
		AVNO: 5, CRealm: t.client.realm, CName: t.client.name,
		Cksum: types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: bound},
		Cusec: now.Nanosecond() / 1000, CTime: now.Truncate(time.Second), SubKey: own.EncryptionKey, SeqNumber: number,
	}
	request, err := messages.NewAPReq(t.ticket, t.key, who)
	if err != nil {
		return nil, fmt.Errorf("%w: AP-REQ: %w", ErrOptions, err)
	}
	types.SetFlag(&request.APOptions, flags.APOptionMutualRequired)
	body, err := request.Marshal()
	if err != nil {
		return nil, fmt.Errorf("%w: AP-REQ: %w", ErrOptions, err)
	}
	return &Exchange{
		client: t.client.String(), service: t.service.String(), who: who, first: krb5.Frame(krb5.Request, body),
		session: session, key: own, sequence: uint64(number), layers: noLayer, ticket: t,
	}, nil
}

// Client is who proves to be who, name@REALM or name/host@REALM.
func (e *Exchange) Client() string { return e.client }

// Service is the principal that the server has to be.
func (e *Exchange) Service() string { return e.service }

// Step takes the server's token, nil at first, and gives the next one for it, which may
// be empty but is sent. With done the token is the last, and the server is who it should
// be; whether it takes the client is what it says next. After an error the exchange is
// over. The error matches ErrServer or ErrLayer.
func (e *Exchange) Step(token []byte) (answer []byte, done bool, err error) {
	now := e.stage
	e.stage = spent
	switch now {
	case sendsTicket:
		if len(token) > 0 {
			return nil, false, fmt.Errorf("%w sent %d bytes before the client began", ErrServer, len(token))
		}
		e.stage = awaitsProof
		e.ticket.unproven.Store(true)
		return e.first, false, nil
	case awaitsProof:
		if err := e.prove(token); err != nil {
			return nil, false, err
		}
		e.stage = awaitsOffer
		e.Accepted()
		return []byte{}, false, nil
	case awaitsOffer:
		answer, err := e.choose(token)
		return answer, err == nil, err
	}
	return nil, false, fmt.Errorf("%w sent more data after the exchange had ended", ErrServer)
}

// Accepted records that the server has accepted the ticket, so that the Client keeps it. Only callers that do not pass
// the server's answer to Step need it, such as those that use SPNEGO.
func (e *Exchange) Accepted() { e.ticket.unproven.Store(false) }

// prove looks whether the server could read the ticket (AP-REP).
func (e *Exchange) prove(token []byte) error {
	if body, ok := krb5.Body(token, krb5.Failure); ok {
		var said messages.KRBError
		if said.Unmarshal(body) == nil {
			return fmt.Errorf("%w does not accept the ticket for %s: %s", ErrServer, e.service, said.Error())
		}
	}
	body, ok := krb5.Body(token, krb5.Reply)
	var reply messages.APRep
	if !ok || reply.Unmarshal(body) != nil {
		return fmt.Errorf("%w does not prove that it is %s: its reply is not an AP-REP", ErrServer, e.service)
	}
	text, ok := e.session.Open(reply.EncPart, keyusage.AP_REP_ENCPART)
	var part messages.EncAPRepPart
	if !ok || part.Unmarshal(text) != nil || !part.CTime.Equal(e.who.CTime) || part.Cusec != e.who.Cusec {
		return fmt.Errorf("%w does not prove that it is %s", ErrServer, e.service)
	}
	if len(part.Subkey.KeyValue) > 0 {
		own, err := krb5.NewKey(part.Subkey, "the subkey of the server")
		if err != nil {
			return fmt.Errorf("%w: %w", ErrServer, err)
		}
		e.key = own.ByAcceptor()
	}
	return nil
}

// AllowLayers lets the Exchange agree to integrity or privacy if the server insists on one of them. The caller must
// then send and receive everything through Layer.
func (e *Exchange) AllowLayers() { e.layers |= integrity | privacy }

// Layer returns the security layer that a finished Exchange has agreed on, or nil if there is none.
func (e *Exchange) Layer() *Layer { return e.layer }

func (e *Exchange) choose(token []byte) ([]byte, error) {
	offer, err := e.key.Unwrap(krb5.Acceptor, token)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrServer, err)
	case len(offer) != 4:
		return nil, fmt.Errorf("%w offers security layers in %d bytes", ErrServer, len(offer))
	case offer[0]&e.layers == 0:
		return nil, ErrLayer
	}
	choice := []byte{noLayer, 0, 0, 0}
	if offer[0]&noLayer == 0 {
		choice = []byte{max(offer[0]&privacy, integrity), 0xff, 0xff, 0xff} // tokens of any size
		e.layer = newLayer(choice[0], e.key, e.sequence, krb5.Number(token))
	}
	answer, err := e.key.Wrap(krb5.Initiator, e.sequence, choice)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrServer, err)
	}
	return answer, nil
}
