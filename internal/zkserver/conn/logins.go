package conn

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// maxReasonLetters limits the reason for a refused login, which can quote the client.
	maxReasonLetters = 300
	// loginGap is the time without a refusal after which counting starts again.
	loginGap = 10 * time.Minute
)

// applicant groups refused logins. All new sessions of a host are one applicant, so that a program that keeps trying
// does not displace the others.
type applicant struct {
	host      netip.Addr
	resumed   znode.SessionID
	anonymous bool
}

func (t *traffic) refuseLogin(who applicant, why string, now time.Time) {
	why = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, fmt.Sprintf("%.*s", maxReasonLetters, why))
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.logins.at(who, now)
	if now.Sub(r.Last) > loginGap {
		*r = RefusedLogin{Address: who.host.String(), Session: who.resumed, Anonymous: who.anonymous, First: now}
	}
	r.Count, r.Why, r.Last = r.Count+1, why, now
}

// noteRefusedLogin records why the client was refused. anonymous means that it has shown no credentials.
func (c *Conn) noteRefusedLogin(why string, anonymous bool) {
	why = strings.TrimPrefix(why, "sasl: refused: ")
	c.hub.traffic.refuseLogin(applicant{c.addr, c.resumed, anonymous}, why, time.Now())
}

// noteFailedHandshake records a TLS handshake that has failed over a certificate. Port scanners cause other failures.
func (c *Conn) noteFailedHandshake(err error) {
	shown := errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.HostnameError))
	if shown || strings.Contains(err.Error(), "certificate") {
		c.noteRefusedLogin(cmp.Or(handshakeHint(err), err.Error()), !shown)
	}
}
