package hbaseclient

import (
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"net/http"
	"strings"

	"github.com/jcmturner/gokrb5/v8/gssapi"

	"github.com/hquorum/hquorum/kerberos"
)

const negotiate = "Negotiate"

// offer is SPNEGO's first token (RFC 4178, 4.2.1).
type offer struct {
	SPNEGO asn1.ObjectIdentifier
	Init   struct {
		Mechanisms []asn1.ObjectIdentifier `asn1:"explicit,tag:0"`
		Token      []byte                  `asn1:"explicit,tag:2"`
	} `asn1:"explicit,tag:0"`
}

// logIn adds a ticket for HTTP/host to a request. Its receiver could pass it on to any web port of that host, so the
// certificate or the address must show that the receiver is that host.
func (c *WebClient) logIn(get *http.Request, at WebPort, https bool) (*kerberos.Exchange, error) {
	if at.Guessed && !https {
		return nil, errors.New("the server's name does not resolve to its address, so a login needs hbase.ssl.enabled")
	}
	if c.o.MayLogIn != nil {
		if err := c.o.MayLogIn(https); err != nil {
			return nil, err
		}
	}
	own, err := c.openCredentials()
	if err != nil {
		return nil, err
	}
	host := strings.ToLower(at.Host)
	if _, realm, found := strings.Cut(c.o.Principal, "@"); found {
		host += "@" + realm
	}
	login, err := own.Begin(get.Context(), "HTTP", host)
	if err != nil {
		return nil, err
	}
	o := offer{SPNEGO: asn1.ObjectIdentifier(gssapi.OIDSPNEGO.OID())}
	o.Init.Mechanisms = []asn1.ObjectIdentifier{asn1.ObjectIdentifier(gssapi.OIDKRB5.OID())}
	o.Init.Token, _, err = login.Step(nil)
	if err != nil {
		return nil, err
	}
	token, err := asn1.MarshalWithParams(o, "application,tag:0")
	if err != nil {
		return nil, err
	}
	get.Header.Set("Authorization", negotiate+" "+base64.StdEncoding.EncodeToString(token))
	return login, nil
}

// openCredentials keeps the credentials open, because they cache the tickets.
func (c *WebClient) openCredentials() (*kerberos.Client, error) {
	if c.o.Credentials == nil {
		return nil, kerberos.ErrNoCredentials
	}
	if c.credentials.Load() == nil {
		own, err := c.o.Credentials()
		if err != nil {
			return nil, err
		}
		c.credentials.CompareAndSwap(nil, own)
	}
	return c.credentials.Load(), nil
}
