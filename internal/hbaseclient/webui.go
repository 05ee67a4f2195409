package hbaseclient

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/gssapi"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/kerberos"
)

// This file reads pages from the web ports of HBase's servers, over HTTP or HTTPS, and with SPNEGO if they require it.
// A WebClient promises that
//   - it connects only to the address that it is given, through no proxy, and follows no redirect;
//   - a request is bounded in time and size, and leaves no connection or goroutine behind;
//   - it verifies certificates, and logs in only where a call to HBase with the same protection could;
//   - its errors contain neither credentials nor any part of a page.
//
// The caller chooses the address, with dialer.AllowedAddresses. A WebClient is safe for concurrent use.
//
// The source of truth is HBase's InfoServer, Hadoop's KerberosAuthenticationHandler, and RFCs 4178 and 4559.

const (
	// WebTimeout bounds a whole call of Get.
	WebTimeout     = 10 * time.Second
	connectTimeout = 2 * time.Second
	maxHeaderBytes = 64 << 10
)

// ErrWebPort means that the port did not accept a connection.
var ErrWebPort = errors.New("cannot connect to the web port")

var (
	errProtocol  = errors.New("the web port answers neither HTTP nor HTTPS")
	errChallenge = errors.New("the web port asks for SPNEGO")
)

// WebPort is the web port of a server.
type WebPort struct {
	// Host is the server's name, which its certificate and its principal must have.
	Host    string
	Address netip.AddrPort
	// Guessed means that Host does not resolve to Address.
	Guessed bool
}

// ErrTicket is an hbaserpc.ErrAuthentication for a request that had a ticket.
var ErrTicket = fmt.Errorf("%w", hbaserpc.ErrAuthentication)

// WebClient reads the web ports of one cluster.
type WebClient struct {
	o hbaserpc.Options
	// Znodes do not show what a port requires. A cluster's ports are usually alike, so Get first tries what last
	// worked.
	https, spnego atomic.Bool
	credentials   atomic.Pointer[kerberos.Client]
}

// NewWebClient returns a WebClient that uses the same credentials as RPCs with the options o. It passes only IP
// addresses to o.Dial.
func NewWebClient(o hbaserpc.Options) *WebClient {
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	return &WebClient{o: o}
}

// Get requests a page, and passes it to read, which gets an error after maxBytes. The error matches
// hbaserpc.ErrAuthentication if a certificate or the login is the obstacle.
func (c *WebClient) Get(
	ctx context.Context, at WebPort, path string, maxBytes int64, read func(io.Reader) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, WebTimeout)
	defer cancel()
	r := request{at: at, path: path, maxBytes: maxBytes, read: read, https: c.https.Load(), spnego: c.spnego.Load()}
	err := c.send(ctx, r)
	if errors.Is(err, errProtocol) && ctx.Err() == nil {
		r.https = !r.https
		err = c.send(ctx, r)
	}
	if errors.Is(err, errChallenge) {
		r.spnego = true
		err = c.send(ctx, r)
	}
	if err == nil {
		c.https.Store(r.https)
		c.spnego.Store(r.spnego)
	} else if ctx.Err() != nil {
		err = fmt.Errorf("the web port did not answer in time: %w", ctx.Err())
	}
	return err
}

// request is one attempt to get a page.
type request struct {
	at            WebPort
	path          string
	maxBytes      int64
	read          func(io.Reader) error
	https, spnego bool
}

// send makes one attempt, on a connection of its own.
func (c *WebClient) send(ctx context.Context, r request) error {
	url := "http://" + net.JoinHostPort(r.at.Host, strconv.Itoa(int(r.at.Address.Port()))) + r.path
	get, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil || get.URL.Hostname() != r.at.Host { // the name would choose another path
		return fmt.Errorf("%q is not a host name", r.at.Host)
	}
	get.Close = true
	var login *kerberos.Exchange
	var noLogin error // matters only if this port needs a login too
	if r.spnego {
		login, noLogin = c.logIn(get, r.at, r.https)
	}
	connecting, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := c.o.Dial(connecting, "tcp", r.at.Address.String())
	if err != nil {
		return fmt.Errorf("%w: %w", ErrWebPort, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	stream := conn
	if r.https {
		config := cmp.Or(c.o.TLS, new(tls.Config)).Clone()
		config.ServerName = cmp.Or(config.ServerName, r.at.Host)
		stream = tls.Client(conn, config)
	}
	response, err := exchange(stream, get) // closing its body would read all of it
	if err != nil {
		return sanitizeError(err)
	}
	refused := response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden
	kind := hbaserpc.ErrAuthentication
	if login != nil && refused {
		kind = ErrTicket
	} else if login != nil {
		login.Accepted()
	}
	challenged := response.StatusCode == http.StatusUnauthorized &&
		slices.Contains(response.Header.Values("WWW-Authenticate"), negotiate)
	switch {
	case challenged && !r.spnego:
		return errChallenge
	case challenged && noLogin != nil:
		return fmt.Errorf("%w: the web port asks for Kerberos: %w", hbaserpc.ErrAuthentication, noLogin)
	case refused:
		return fmt.Errorf("%w: the web port refuses hquorum with status %d; with SPNEGO, add hquorum's user to "+
			"hbase.security.authentication.spnego.admin.users", kind, response.StatusCode)
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("the web port answers with status %d", response.StatusCode)
	}
	return r.read(http.MaxBytesReader(nil, response.Body, r.maxBytes))
}

// exchange sends a request, and reads the header of the response.
func exchange(stream io.ReadWriter, get *http.Request) (*http.Response, error) {
	if err := get.Write(stream); err != nil {
		return nil, err
	}
	in := &io.LimitedReader{R: stream, N: maxHeaderBytes}
	response, err := http.ReadResponse(bufio.NewReader(in), get)
	in.N = math.MaxInt64
	return response, err
}

// sanitizeError replaces an error of exchange, because that could quote what the server sent.
func sanitizeError(err error) error {
	var op *net.OpError
	switch {
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Errorf("%w: the web port's certificate lacks the server's name", hbaserpc.ErrAuthentication)
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("%w: the web port: %w; name its CA with SSL_CERT_FILE, or with HQUORUM_HBASE_CACERT if "+
			"calls use TLS too", hbaserpc.ErrAuthentication, err)
	case errors.As(err, &op) && op.Op == "remote error": // a TLS alert
		return fmt.Errorf("%w: the web port: %w", hbaserpc.ErrAuthentication, op)
	}
	return errProtocol
}

const negotiate = "Negotiate"

// negTokenInit is SPNEGO's first token (RFC 4178, 4.2.1).
type negTokenInit struct {
	SPNEGO asn1.ObjectIdentifier
	Init   struct {
		Mechanisms []asn1.ObjectIdentifier `asn1:"explicit,tag:0"`
		Token      []byte                  `asn1:"explicit,tag:2"`
	} `asn1:"explicit,tag:0"`
}

// logIn adds a ticket for HTTP/host to a request. The receiver could relay the ticket to any web port of that host, so
// the certificate or the address must prove that the receiver is that host.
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
	o := negTokenInit{SPNEGO: asn1.ObjectIdentifier(gssapi.OIDSPNEGO.OID())}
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

// openCredentials returns the Kerberos client. It opens it once and keeps it, because the client caches the tickets.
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
