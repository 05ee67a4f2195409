package kerberos

import (
	"errors"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// The errors, found by errors.Is. The text behind them says what to check.
var (
	// ErrOptions: krb5.conf, or what was asked for, cannot be used.
	ErrOptions = errors.New("kerberos: cannot be used")
	// ErrNoCredentials: the keytab or cache is missing, has nothing for the principal,
	// or what it has is over.
	ErrNoCredentials = errors.New("kerberos: no credentials")
	// ErrKDC: no KDC of the realm answers.
	ErrKDC = errors.New("kerberos: no KDC answers")
	// ErrRefused: the KDC answers that it gives no ticket.
	ErrRefused = errors.New("kerberos: the KDC refuses")
	// ErrServer: what the server sends does not belong there, or does not prove that it
	// is who it should be.
	ErrServer = errors.New("kerberos: the server")
	// ErrLayer: the server wants a security layer, integrity or privacy.
	ErrLayer = errors.New("kerberos: the server demands integrity or privacy for every message, " +
		"but only authentication is supported (qop auth)")
)

// refusal says what an answer of the KDC means for those who asked as client for
// service.
func refusal(e *messages.KRBError, client, service string, now time.Time) error {
	var what string
	switch e.ErrorCode {
	case errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN:
		what = fmt.Sprintf("it does not know %q: is the name right, and its realm?", client)
	case errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN:
		what = fmt.Sprintf("it does not know the service %q: is the service's name right (the part before the /), is the host named as in the server's own principal, is the realm right?", service)
	case errorcode.KDC_ERR_CLIENT_REVOKED, errorcode.KDC_ERR_NAME_EXP, errorcode.KDC_ERR_KEY_EXPIRED:
		what = fmt.Sprintf("%q is locked or has expired", client)
	case errorcode.KDC_ERR_PREAUTH_FAILED:
		return fmt.Errorf("%w: the key of %q is not the one that the KDC has: %w (%s)",
			ErrRefused, client, krb5.ErrWrongKey, errorcode.Lookup(e.ErrorCode))
	case errorcode.KDC_ERR_ETYPE_NOSUPP:
		what = fmt.Sprintf("it has no common AES key for %q and %q: RC4, 3DES and DES are not supported",
			client, service)
	case errorcode.KRB_AP_ERR_SKEW:
		what = fmt.Sprintf("clocks are too far apart: this machine's is %s off the KDC's", now.Sub(e.STime).Abs().Round(time.Second))
	case errorcode.KRB_AP_ERR_TKT_EXPIRED:
		what = fmt.Sprintf("the ticket of %q has expired: run kinit again", client)
	case errorcode.KRB_AP_ERR_TKT_NYV:
		what = fmt.Sprintf("the ticket of %q is not valid yet: is a clock wrong?", client)
	case errorcode.KDC_ERR_WRONG_REALM:
		what = fmt.Sprintf("%q is of another realm: is default_realm right?", client)
	default:
		what = fmt.Sprintf("for %q, of %q", service, client)
	}
	text := errorcode.Lookup(e.ErrorCode)
	if e.EText != "" {
		text += ", " + e.EText
	}
	return fmt.Errorf("%w: %s (%s)", ErrRefused, what, text)
}
