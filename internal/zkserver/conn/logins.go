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

// This file records refused SASL and TLS logins for Traffic.Logins.

const (
	// maxReasonRunes limits the reason for a refused login, which can quote the client.
	maxReasonRunes = 300
	// loginGap is the time without a refusal after which counting starts again.
	loginGap = 10 * time.Minute
)

// loginSource is the key by which refused logins are grouped. All new sessions of a host share one, so that a program
// that keeps trying does not displace the others.
type loginSource struct {
	host      netip.Addr
	resumed   znode.SessionID
	anonymous bool
}

func (t *traffic) refuseLogin(who loginSource, why string, now time.Time) {
	why = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, fmt.Sprintf("%.*s", maxReasonRunes, why))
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
	c.hub.traffic.refuseLogin(loginSource{c.addr, c.resumed, anonymous}, why, time.Now())
}

// noteFailedHandshake records a TLS handshake that has failed because of a certificate. It ignores other failures,
// which port scanners cause.
func (c *Conn) noteFailedHandshake(err error) {
	shown := errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.HostnameError))
	if shown || strings.Contains(err.Error(), "certificate") {
		c.noteRefusedLogin(cmp.Or(handshakeHint(err), err.Error()), !shown)
	}
}
