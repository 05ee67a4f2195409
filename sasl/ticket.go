package sasl

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

const (
	// maxSkew is how far a client's clock may be from this machine's.
	maxSkew = 5 * time.Minute
	// maxToken is the longest ticket taken: Windows' largest, with some to spare.
	maxToken = 128 << 10
)

// acceptor judges tickets for one principal.
type acceptor struct {
	service string // service/host
	realm   string
	keys    *keytabFile
	seen    *replays
	now     func() time.Time
}

func newAcceptor(keytab, principal string, now func() time.Time, log zerolog.Logger) (*acceptor, error) {
	service, realm, _ := strings.Cut(principal, "@")
	if a, b, ok := strings.Cut(service, "/"); !ok || a == "" || b == "" || strings.Contains(b, "/") || strings.Contains(realm, "/") {
		return nil, fmt.Errorf("sasl: the principal %q is not of the form service/host@REALM, such as zookeeper/zk1.example.org@EXAMPLE.ORG", principal)
	}
	keys, err := openKeytab(keytab, service, realm, log)
	if err != nil {
		return nil, err
	}
	return &acceptor{
		service: keys.service, realm: keys.realm, keys: keys, seen: newReplays(now, 2*maxSkew), now: now,
	}, nil
}

func (a *acceptor) principal() string { return a.service + "@" + a.realm }

// accept judges the client's first token (RFC 4121, 4.1 and RFC 4120, 3.2.3).
func (a *acceptor) accept(token []byte) (gssContext, error) {
	if len(token) > maxToken {
		return gssContext{}, refuse("a ticket of %d bytes: at most %d", len(token), maxToken)
	}
	body, ok := krb5.Body(token, krb5.Request)
	if !ok {
		return gssContext{}, refuse("the client's token is not a Kerberos ticket")
	}
	var request messages.APReq
	if err := request.Unmarshal(body); err != nil || request.PVNO != 5 || len(request.Ticket.SName.NameString) == 0 {
		return gssContext{}, refuse("the client's token is not a Kerberos ticket")
	}
	session, err := a.ticket(&request)
	if err != nil {
		return gssContext{}, err
	}
	return a.authenticator(&request, session)
}

// ticket looks whether the ticket is good, and returns its session key.
func (a *acceptor) ticket(request *messages.APReq) (krb5.Key, error) {
	t := &request.Ticket
	asked := strings.Join(t.SName.NameString, "/") + "@" + t.Realm
	switch {
	case flag(request.APOptions, flags.APOptionUseSessionKey):
		return krb5.Key{}, refuse("user-to-user tickets are not supported")
	case t.Realm != a.realm:
		return krb5.Key{}, refuse("the ticket is for %q, in another realm; this server is %s", asked, a.principal())
	case asked != a.principal():
		return krb5.Key{}, refuse("the ticket is for %q, but this server is %s", asked, a.principal())
	}
	if !krb5.KnownEncType(t.EncPart.EType) {
		return krb5.Key{}, refuse("the ticket has encryption type %d: only AES (17 to 20) is supported, "+
			"not RC4, 3DES or DES", t.EncPart.EType)
	}
	text, err := a.keys.open(asked, t.EncPart)
	if err != nil {
		return krb5.Key{}, err
	}
	if t.DecryptedEncPart.Unmarshal(text) != nil {
		return krb5.Key{}, refuse("the ticket for %q is malformed", asked)
	}
	in, now := &t.DecryptedEncPart, a.now()
	start := in.StartTime
	if start.IsZero() {
		start = in.AuthTime
	}
	switch client := principalOf(in.CName, in.CRealm); {
	case flag(in.Flags, flags.Invalid) || start.Sub(now) > maxSkew:
		return krb5.Key{}, refuse("the ticket of %q is not valid before %s: is a clock wrong?",
			client, start.Format(time.RFC3339))
	case now.Sub(in.EndTime) > maxSkew:
		return krb5.Key{}, refuse("the ticket of %q expired at %s", client, in.EndTime.Format(time.RFC3339))
	case len(in.CAddr) > 0:
		return krb5.Key{}, refuse(
			"the ticket of %q is bound to addresses: ask for one without (noaddresses=true)", client)
	case in.CRealm != a.realm && len(in.Transited.Contents) > 0 && !flag(in.Flags, flags.TransitedPolicyChecked):
		return krb5.Key{}, refuse("the ticket of %q came through realms that no KDC has checked", client)
	}
	session, err := krb5.NewKey(in.Key, "the session key")
	if err != nil {
		return krb5.Key{}, refuse("%w", err)
	}
	return session, nil
}

// authenticator looks whether who sends the ticket owns it.
func (a *acceptor) authenticator(request *messages.APReq, session krb5.Key) (gssContext, error) {
	in, who := &request.Ticket.DecryptedEncPart, &request.Authenticator
	client := principalOf(in.CName, in.CRealm)
	text, ok := session.Open(request.EncryptedAuthenticator, keyusage.AP_REQ_AUTHENTICATOR)
	if !ok || who.Unmarshal(text) != nil {
		return gssContext{}, refuse("the sender of the ticket of %q does not own it", client)
	}
	then := who.CTime.Add(time.Duration(who.Cusec) * time.Microsecond)
	switch off := a.now().Sub(then); {
	case !who.CName.Equal(in.CName) || who.CRealm != in.CRealm:
		return gssContext{}, refuse("the ticket of %q is sent by %q", client, principalOf(who.CName, who.CRealm))
	case off.Abs() > maxSkew:
		return gssContext{}, refuse("the clock of %q is %s off this machine's: at most %s", client, off.Abs().Round(time.Second), maxSkew)
	}
	wanted := who.Cksum
	if wanted.CksumType != chksumtype.GSSAPI || len(wanted.Checksum) < 24 {
		return gssContext{}, refuse("%q speaks Kerberos without GSSAPI", client)
	}
	name, ok := plainName(in.CName, in.CRealm)
	if !ok {
		return gssContext{}, refuse("the name of %q contains a / or @", client)
	}
	if err := a.seen.add(sha256.Sum256(request.EncryptedAuthenticator.Cipher)); err != nil {
		return gssContext{}, refuse("the authenticator of %q: %w", client, err)
	}
	c := gssContext{client: name, key: session, sequence: uint64(who.SeqNumber) & 0xffffffff}
	if len(who.SubKey.KeyValue) > 0 {
		var err error
		if c.key, err = krb5.NewKey(who.SubKey, "the subkey of the client"); err != nil {
			return gssContext{}, refuse("%w", err)
		}
	}
	const mutual = 2 // of the GSSAPI flags, RFC 4121, 4.1.1
	if binary.LittleEndian.Uint32(wanted.Checksum[20:24])&mutual != 0 || flag(request.APOptions, flags.APOptionMutualRequired) {
		own := krb5.Sequence()
		c.sequence = uint64(own)
		var err error
		if c.proof, err = proof(who, session, own); err != nil {
			return gssContext{}, fmt.Errorf("%w: %w", ErrRefused, err)
		}
	}
	return c, nil
}

// proof is the token that shows the client that the server could read the ticket
// (AP-REP).
func proof(who *types.Authenticator, session krb5.Key, sequence int64) ([]byte, error) {
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: who.CTime, Cusec: who.Cusec, SequenceNumber: sequence})
	if err != nil {
		return nil, fmt.Errorf("AP-REP: %w", err)
	}
	data, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), session.EncryptionKey, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, fmt.Errorf("AP-REP: %w", err)
	}
	reply, err := asn1.Marshal(messages.APRep{PVNO: 5, MsgType: msgtype.KRB_AP_REP, EncPart: data})
	if err != nil {
		return nil, fmt.Errorf("AP-REP: %w", err)
	}
	return krb5.Frame(krb5.Reply, asn1tools.AddASNAppTag(reply, asnAppTag.APREP)), nil
}

// flag reports whether a bit is set that may not be there.
func flag(f asn1.BitString, i int) bool {
	return i/8 < len(f.Bytes) && f.Bytes[i/8]&(0x80>>(i%8)) != 0
}

// principalOf is a name for people.
func principalOf(name types.PrincipalName, realm string) string {
	return strings.Join(name.NameString, "/") + "@" + realm
}

// plainName is a name for ACLs; ok is false if its parts could not be told apart.
func plainName(name types.PrincipalName, realm string) (s string, ok bool) {
	for _, part := range append([]string{realm}, name.NameString...) {
		if part == "" || strings.ContainsAny(part, "/@") {
			return "", false
		}
	}
	return principalOf(name, realm), len(name.NameString) > 0
}
