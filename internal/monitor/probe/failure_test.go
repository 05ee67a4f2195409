package probe

import (
	"crypto/tls"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/kerberos"
)

func TestPauseGrowsWithEachReset(t *testing.T) {
	var p Prober
	p.o.RPC.TLS = new(tls.Config)
	var last *failure
	for i, want := range []time.Duration{30, 60, 120, 240, 480, 960, 1920, 3600, 3600} {
		last = p.failureOf(syscall.ECONNRESET, false).after(last)
		if last.pause != want*time.Second {
			t.Errorf("after %d resets: got a pause of %v; want %v", i+1, last.pause, want*time.Second)
		}
	}
}

// TestLoginPause checks that only the logins that a rotation of keys can break are repeated soon.
func TestLoginPause(t *testing.T) {
	p := &Prober{o: Options{RPC: hbaserpc.Options{Authentication: hbaserpc.Kerberos}}}
	for cause, want := range map[error]time.Duration{
		errors.New("javax.security.sasl.SaslException: GSS initiate failed"): visitInterval,

		kerberos.ErrNoCredentials:                           visitInterval,
		kerberos.ErrRefused:                                 visitInterval,
		&hbaserpc.RemoteError{Class: hbaserpc.AccessDenied}: time.Hour,
	} {
		if got := p.failureOf(errors.Join(hbaserpc.ErrAuthentication, cause), true).pause; got != want {
			t.Errorf("after %v: got a pause of %v; want %v", cause, got, want)
		}
	}
}
