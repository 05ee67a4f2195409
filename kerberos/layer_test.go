package kerberos

import (
	"bytes"
	"errors"
	"testing"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// A layer carries messages both ways, and notices those that were changed, repeated or reflected.
func TestLayerCarriesMessagesAndDetectsTampering(t *testing.T) {
	r, c := ops(t)
	for _, offered := range []byte{integrity, privacy, integrity | privacy} {
		e := proved(t, c, acceptor(t, r))
		e.AllowLayers()
		wrap, unwrap, want := e.key.Seal, e.key.Unseal, byte(privacy)
		if offered == integrity {
			wrap, unwrap, want = e.key.Wrap, e.key.Unwrap, integrity
		}
		offer, _ := e.key.Wrap(krb5.Acceptor, 7, []byte{offered, 1, 0, 0})
		token, _, err := e.Step(offer)
		if choice, _ := e.key.Unwrap(krb5.Initiator, token); err != nil || len(choice) != 4 || choice[0] != want {
			t.Fatalf("offer %d: got the choice %v, %v, want %d", offered, choice, err, want)
		}
		message := []byte("the row of a secret")
		sent, _ := e.Layer().Wrap(message)
		if got, err := unwrap(krb5.Initiator, sent); !bytes.Equal(got, message) ||
			krb5.Number(sent) != krb5.Number(token)+1 {
			t.Errorf("offer %d: the server got %q, %v, want %q with the next number", offered, got, err, message)
		}
		if got := bytes.Contains(sent, message); got != (want == integrity) {
			t.Errorf("offer %d: got plain text %v, want it for integrity only", offered, got)
		}
		answer, _ := wrap(krb5.Acceptor, 8, message)
		for i := range answer {
			changed := bytes.Clone(answer)
			changed[i] ^= 1
			for _, bad := range [][]byte{changed, answer[:i], sent} {
				if got, err := e.Layer().Unwrap(bad); !errors.Is(err, ErrServer) {
					t.Fatalf("offer %d, byte %d: got %q, %v, want %v", offered, i, got, err, ErrServer)
				}
			}
		}
		if got, err := e.Layer().Unwrap(answer); !bytes.Equal(got, message) {
			t.Errorf("offer %d: got %q, %v, want %q", offered, got, err, message)
		}
		if _, err := e.Layer().Unwrap(answer); !errors.Is(err, ErrServer) {
			t.Errorf("offer %d: got %v for a repeated token, want %v", offered, err, ErrServer)
		}
	}
}
