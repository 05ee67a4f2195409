package kerberos

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/patype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/base/gss"
	"github.com/hquorum/hquorum/internal/base/lockout"
)

const (
	// mostReply bounds what a KDC answers, in bytes.
	mostReply = 1 << 20
	// kdcPatience is how long one KDC is waited for, if ctx has no less for each.
	kdcPatience = 5 * time.Second
)

// login gets the ticket with which all others are got, with the keytab's keys.
func (c *Client) login(ctx context.Context) (*ticket, error) {
	who, keys, err := c.keys() // they may have changed
	if err != nil {
		return nil, err
	}
	c.become(who)
	var tgt *ticket
	err = lockout.Of(who.String(), c.o.Keytab).Try(ctx, c.now(), func() (answered bool, err error) {
		tgt, err = c.loginWith(ctx, who, keys)
		return !errors.Is(err, ErrKDC), err
	})
	if err != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, ErrKDC) {
		err = fmt.Errorf("%w: another login of %s is still waiting: %w", ErrKDC, who, err)
	}
	return tgt, err
}

// loginWith makes one attempt to log in.
func (c *Client) loginWith(ctx context.Context, who principal, keys *keytab.Keytab) (*ticket, error) {
	request, err := messages.NewASReqForTGT(who.realm, c.conf.Config, who.name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	request.ReqBody.EType = nil
	for _, kind := range gss.Preferred() {
		if len(gss.KeysOf(keys, who.String(), kind)) > 0 {
			request.ReqBody.EType = append(request.ReqBody.EType, kind)
		}
	}
	to := grantor(who.realm, who.realm)
	b, err := c.ask(ctx, &request, who.realm, to)
	var refused *refusedError
	if errors.As(err, &refused) && refused.code == errorcode.KDC_ERR_PREAUTH_REQUIRED {
		if request.PAData, err = c.proof(keys, request.ReqBody.EType, refused.data); err != nil {
			return nil, err
		}
		b, err = c.ask(ctx, &request, who.realm, to)
	}
	if err != nil {
		return nil, err
	}
	var reply messages.ASRep
	if reply.Unmarshal(b) != nil {
		return nil, nonsense(who.realm)
	}
	own := gss.KeysOf(keys, who.String(), reply.EncPart.EType)
	return c.took(&reply.KDCRepFields, &request.ReqBody, own, keyusage.AS_REP_ENCPART, to)
}

// proof shows the KDC that the client has its key: the time, encrypted.
func (c *Client) proof(keys *keytab.Keytab, kinds []int32, told []byte) (types.PADataSequence, error) {
	kind, err := wantedKind(kinds, told)
	if err != nil {
		return nil, fmt.Errorf("%w for %s", err, c.who)
	}
	newest := gss.KeysOf(keys, c.who.String(), kind)[0] // trying the others could lock the account
	stamp, err := types.GetPAEncTSEncAsnMarshalled()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	sealed, err := crypto.GetEncryptedData(stamp, newest.EncryptionKey, keyusage.AS_REQ_PA_ENC_TIMESTAMP, 0)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	data, err := sealed.Marshal()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	return types.PADataSequence{{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: data}}, nil
}

// wantedKind gives the encryption type that the KDC likes best of those that there are
// keys of.
func wantedKind(have []int32, told []byte) (int32, error) {
	var all types.PADataSequence
	if all.Unmarshal(told) == nil {
		for _, pa := range all {
			if pa.PADataType != patype.PA_ETYPE_INFO2 {
				continue
			}
			info, err := pa.GetETypeInfo2()
			if err != nil {
				continue
			}
			for _, i := range info {
				for _, kind := range have {
					if i.EType == kind {
						return kind, nil
					}
				}
			}
		}
	}
	return 0, fmt.Errorf("%w: the KDC wants a key of a kind that the keytab lacks", ErrNoCredentials)
}

// grant gets a ticket for a service from the KDC of a realm.
func (c *Client) grant(ctx context.Context, tgt *ticket, realm string, to principal) (*ticket, error) {
	session, err := gss.NewKey(tgt.key, "the session key")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoCredentials, err)
	}
	request, err := messages.NewTGSReq(c.who.name, realm, c.conf.Config, tgt.ticket, tgt.key, to.name, false)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	b, err := c.ask(ctx, &request, realm, to)
	if err != nil {
		return nil, err
	}
	var reply messages.TGSRep
	if reply.Unmarshal(b) != nil {
		return nil, nonsense(realm)
	}
	return c.took(&reply.KDCRepFields, &request.ReqBody, gss.Keys{session}, keyusage.TGS_REP_ENCPART_SESSION_KEY, to)
}

// took looks whether an answer is the one to a request (RFC 4120, 3.1.5 and 3.3.4).
func (c *Client) took(
	reply *messages.KDCRepFields, request *messages.KDCReqBody, keys gss.Keys, usage uint32, to principal,
) (*ticket, error) {
	text, ok := keys.Open(reply.EncPart, usage)
	in := &reply.DecryptedEncPart
	if !ok || in.Unmarshal(text) != nil {
		return nil, fmt.Errorf("%w: the KDC's reply was not encrypted with the local key of %s: %w",
			ErrNoCredentials, c.who, lockout.ErrWrongKey)
	}
	client, service := principal{reply.CName, reply.CRealm}, principal{in.SName, in.SRealm}
	switch off := c.now().Sub(in.AuthTime); {
	case in.Nonce != request.Nonce:
		return nil, fmt.Errorf("%w: its reply is for another request: a replay", ErrRefused)
	case !client.is(c.who):
		return nil, fmt.Errorf("%w: its ticket is for %s, not for %s", ErrRefused, client, c.who)
	case !service.is(to):
		return nil, fmt.Errorf("%w: it has no ticket for %s, but would have one for %s", ErrRefused, to, service)
	case usage == keyusage.AS_REP_ENCPART && off.Abs() > c.conf.LibDefaults.Clockskew:
		return nil, fmt.Errorf("%w: clocks are too far apart: this machine's is %s off the KDC's", ErrRefused, off.Abs().Round(time.Second))
	}
	return &ticket{
		client: client, service: service, ticket: reply.Ticket, key: in.Key, end: in.EndTime, asked: c.now(),
	}, nil
}

func nonsense(realm string) error {
	return fmt.Errorf("%w: the server listed for %s is not a KDC: is the address in krb5.conf right?", ErrKDC, realm)
}

// refusedError is what the KDC answered where it gave no ticket.
type refusedError struct {
	code int32
	data []byte
	err  error
}

func (e *refusedError) Error() string { return e.err.Error() }
func (e *refusedError) Unwrap() error { return e.err }

// ask asks the KDCs of a realm, one after the other, until one answers.
func (c *Client) ask(ctx context.Context, request interface{ Marshal() ([]byte, error) }, realm string, to principal) ([]byte, error) {
	question, err := request.Marshal()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	count, kdcs, err := c.conf.GetKDCs(realm, true)
	if err != nil {
		return nil, fmt.Errorf("%w: %s has no kdc for the realm %s, and neither does DNS (dns_lookup_kdc): %w",
			ErrKDC, c.conf.Path, realm, cmp.Or(c.conf.Unread, err))
	}
	var why error
	for i := 1; i <= count; i++ {
		b, err := c.tell(ctx, kdcs[i], count-i+1, question)
		if err != nil {
			why = fmt.Errorf("%w in the realm %s: %s: %w: is it running, and is its address in %s right?",
				ErrKDC, realm, kdcs[i], err, c.conf.Path)
			continue
		}
		var e messages.KRBError
		if e.Unmarshal(b) == nil {
			return nil, &refusedError{e.ErrorCode, e.EData, refusal(&e, c.who.String(), to.String(), c.now())}
		}
		return b, nil
	}
	return nil, why
}

// tell asks one of the KDCs, of which so many are left.
func (c *Client) tell(ctx context.Context, kdc string, left int, question []byte) ([]byte, error) {
	patience := kdcPatience
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/time.Duration(left))
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	n, err := c.o.Dial(ctx, "tcp", kdc)
	if err != nil {
		var op *net.OpError
		if errors.As(err, &op) && op.Op == "dial" {
			err = op.Err // the address is said already
		}
		return nil, err
	}
	defer n.Close()
	defer context.AfterFunc(ctx, func() { _ = n.Close() })()
	if _, err := n.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(question))), question...)); err != nil {
		return nil, reasonOf(ctx, err)
	}
	var head [4]byte
	if _, err := io.ReadFull(n, head[:]); err != nil {
		return nil, reasonOf(ctx, err)
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > mostReply {
		return nil, fmt.Errorf("an answer of %d bytes", size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(n, b); err != nil {
		return nil, reasonOf(ctx, err)
	}
	return b, nil
}

// reasonOf is ctx's error where its end is why the connection broke.
func reasonOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
