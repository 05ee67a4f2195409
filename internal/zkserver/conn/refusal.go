package conn

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/auth"
)

// This file adds a remedy to the log line of each refused connection or request.

// refusal is an error that the client, or a setting of this server, can remedy. Callers that have figures to
// add wrap it.
type refusal struct {
	why  string
	hint string // the remedy
}

func (r *refusal) Error() string { return "conn: " + r.why }

// refuse returns a refusal.
func refuse(why, hint string) error { return &refusal{why, hint} }

// withLimit wraps a refusal with the actual amount and the limit. of names their unit.
func withLimit(refused error, got, limit int64, of string) error {
	return fmt.Errorf("%w: %d %s, at most %d", refused, got, of, limit)
}

// withHint returns a function that adds the remedy for err, if there is one, to a log line.
func withHint(err error) func(*zerolog.Event) {
	return func(e *zerolog.Event) {
		if hint := hintOf(err); hint != "" {
			e.Str("hint", hint)
		}
	}
}

// logRefusal logs why a request was refused, for cases in which the reply cannot carry the reason.
func (c *Conn) logRefusal(why error) {
	c.noteRejection(why)
	c.hub.refusals.Warn().AnErr("why", why).Func(withHint(why)).Str("client", c.remote()).Msg("request refused")
}

func hintOf(err error) string {
	var r *refusal
	switch {
	case errors.Is(err, errHandshake):
		return handshakeHint(err)
	case errors.As(err, &r):
		return r.hint
	case errors.Is(err, auth.ErrUnknownScheme):
		return "the schemes are ip, digest (unless --digest-auth is false), x509 (with TLS) and sasl (with " +
			"--jaas-conf; it has its own request)"
	}
	return ""
}

// handshakeHint returns the remedy for a failed TLS handshake, or "".
func handshakeHint(err error) string {
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	var name x509.HostnameError
	text := err.Error()
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the client's certificate has expired, or is not valid yet: renew it, or check the clocks"
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return "the client's certificate is not for clients: its extended key usage lacks clientAuth"
	case errors.As(err, &unknown):
		return "the client's certificate is signed by an untrusted CA (ssl.trustStore.location, --tls-client-ca-file)"
	case errors.As(err, &name):
		return "the client's certificate does not name the address that it comes from (ssl.clientHostnameVerification)"
	case strings.Contains(text, "didn't provide a certificate"):
		return "the client sent no certificate (ssl.clientAuth=need)"
	case strings.Contains(text, "unsupported versions"), strings.Contains(text, "unsupported SSL"):
		return "the client offers only TLS versions that are refused here"
	case strings.Contains(text, "remote error"):
		return "the client refuses this server's certificate: it does not trust its authority, it has expired, or it names another host"
	}
	return ""
}
