package kerberos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/patype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// login gets the ticket with which all others are got, with the keytab's keys.
func (c *Client) login(ctx context.Context) (*ticket, error) {
	who, keys, err := c.keys() // they may have changed
	if err != nil {
		return nil, err
	}
	c.become(who)
	var tgt *ticket
	err = krb5.AccountOf(who.String(), c.o.Keytab).Try(ctx, c.now(), func() (answered bool, err error) {
		tgt, err = c.loginAtAny(ctx, keys)
		return !errors.Is(err, ErrKDC), err
	})
	if err != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, ErrKDC) {
		err = fmt.Errorf("%w: another login of %s is still waiting: %w", ErrKDC, who, err)
	}
	return tgt, err
}

// loginAtAny logs in at the KDC that answers first. If that refuses, it may lack a new key, so the primary decides.
func (c *Client) loginAtAny(ctx context.Context, keys *keytab.Keytab) (*ticket, error) {
	kdcs, err := c.kdcs(c.who.realm)
	if err != nil {
		return nil, err
	}
	tgt, refusal := c.loginAt(ctx, kdcs, keys)
	primary := c.conf.Primary(c.who.realm)
	if refusal == nil || errors.Is(refusal, ErrKDC) || primary == "" || primary == c.answered[c.who.realm] {
		return tgt, refusal
	}
	tgt, err = c.loginAt(ctx, []string{primary}, keys)
	if errors.Is(err, ErrKDC) { // the refusal still counts towards a lockout
		return nil, fmt.Errorf("%w; the primary KDC has not confirmed that: %w", refusal, err)
	}
	return tgt, err
}

// loginAt makes one attempt to log in. Only one of the KDCs gets the proof of the key, since each counts a wrong one.
func (c *Client) loginAt(ctx context.Context, kdcs []string, keys *keytab.Keytab) (*ticket, error) {
	who := c.who
	request, err := messages.NewASReqForTGT(who.realm, c.conf.Config, who.name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	request.ReqBody.EType = nil
	for _, kind := range krb5.PreferredEncTypes() {
		if len(krb5.KeysOf(keys, who.String(), kind)) > 0 {
			request.ReqBody.EType = append(request.ReqBody.EType, kind)
		}
	}
	to := grantor(who.realm, who.realm)
	b, err := c.ask(ctx, kdcs, &request, who.realm, to)
	var refused *refusedError
	if errors.As(err, &refused) && refused.code == errorcode.KDC_ERR_PREAUTH_REQUIRED {
		if request.PAData, err = c.proof(keys, request.ReqBody.EType, refused.data); err != nil {
			return nil, err
		}
		b, err = c.ask(ctx, []string{c.answered[who.realm]}, &request, who.realm, to)
	}
	if err != nil {
		return nil, err
	}
	var reply messages.ASRep
	if reply.Unmarshal(b) != nil {
		return nil, nonsense(who.realm)
	}
	own := krb5.KeysOf(keys, who.String(), reply.EncPart.EType)
	return c.took(&reply.KDCRepFields, &request.ReqBody, own, keyusage.AS_REP_ENCPART, to)
}

// proof shows the KDC that the client has its key: the time, encrypted.
func (c *Client) proof(keys *keytab.Keytab, kinds []int32, told []byte) (types.PADataSequence, error) {
	kind, err := wantedKind(kinds, told)
	if err != nil {
		return nil, fmt.Errorf("%w for %s", err, c.who)
	}
	newest := krb5.KeysOf(keys, c.who.String(), kind)[0] // trying the others could lock the account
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
	session, err := krb5.NewKey(tgt.key, "the session key")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoCredentials, err)
	}
	request, err := messages.NewTGSReq(c.who.name, realm, c.conf.Config, tgt.ticket, tgt.key, to.name, false)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	kdcs, err := c.kdcs(realm)
	if err != nil {
		return nil, err
	}
	b, err := c.ask(ctx, kdcs, &request, realm, to)
	if err != nil {
		return nil, err
	}
	var reply messages.TGSRep
	if reply.Unmarshal(b) != nil {
		return nil, nonsense(realm)
	}
	return c.took(&reply.KDCRepFields, &request.ReqBody, krb5.Keys{session}, keyusage.TGS_REP_ENCPART_SESSION_KEY, to)
}

// took looks whether an answer is the one to a request (RFC 4120, 3.1.5 and 3.3.4).
func (c *Client) took(
	reply *messages.KDCRepFields, request *messages.KDCReqBody, keys krb5.Keys, usage uint32, to principal,
) (*ticket, error) {
	text, ok := keys.Open(reply.EncPart, usage)
	in := &reply.DecryptedEncPart
	if !ok || in.Unmarshal(text) != nil {
		return nil, fmt.Errorf("%w: the KDC's reply was not encrypted with the local key of %s: %w",
			ErrNoCredentials, c.who, krb5.ErrWrongKey)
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
