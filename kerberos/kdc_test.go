package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// kdc gives a client with a keytab whose KDC gives that answer, or none if it is nil.
func kdc(t *testing.T, answer []byte) *Client {
	t.Helper()
	r := kerberostest.New(t, "ops/h", "nobody")
	c, err := Open(Options{Keytab: r.Keytab, Config: r.Config, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		t.Cleanup(func() { server.Close() })
		go func() {
			var head [4]byte
			if _, err := io.ReadFull(server, head[:]); err != nil {
				return
			}
			if _, err := io.CopyN(io.Discard, server, int64(binary.BigEndian.Uint32(head[:]))); err != nil || answer == nil {
				return
			}
			_, _ = server.Write(answer) // the client may have enough before
		}()
		return client, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func framed(b []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...) }

// TestRefusals: what a KDC says comes with what to check.
func TestRefusals(t *testing.T) {
	for code, want := range map[int32]string{
		errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN: `does not know "ops/h@TEST.REALM": is the name right`,
		errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN: "does not know the service",
		errorcode.KDC_ERR_KEY_EXPIRED:         "locked or has expired",
		errorcode.KDC_ERR_PREAUTH_FAILED:      "was its password or key changed since the keytab was written?",
		errorcode.KDC_ERR_PREAUTH_REQUIRED:    "a key of a kind that the keytab lacks",
		errorcode.KDC_ERR_ETYPE_NOSUPP:        "RC4, 3DES and DES are not supported",
		errorcode.KRB_AP_ERR_SKEW:             "clocks are too far apart",
		errorcode.KRB_AP_ERR_TKT_EXPIRED:      "kinit again",
		errorcode.KRB_AP_ERR_TKT_NYV:          "is a clock wrong?",
		errorcode.KDC_ERR_WRONG_REALM:         "is default_realm right?",
		errorcode.KDC_ERR_POLICY:              "POLICY",
	} {
		e := messages.NewKRBError(types.NewPrincipalName(2, "krbtgt/TEST.REALM"), "TEST.REALM", code, "")
		b, err := e.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		c := kdc(t, framed(b))
		c.now = func() time.Time { return e.STime.Add(10 * time.Minute) }
		_, err = c.Begin(t.Context(), "hbase", "h")
		if !errors.Is(err, ErrRefused) && !errors.Is(err, ErrNoCredentials) || !strings.Contains(err.Error(), want) {
			t.Errorf("%d: %v", code, err)
		}
	}
}

// TestNoKDC: nothing is waited for longer than was said, and where it hangs is told.
func TestNoKDC(t *testing.T) {
	short := func() context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		t.Cleanup(cancel)
		return ctx
	}
	for name, test := range map[string]struct {
		answer []byte
		want   string
	}{
		"silent":     {nil, "deadline exceeded: is it running"},
		"nonsense":   {framed([]byte("nonsense")), "is not a KDC: is the address in krb5.conf right?"},
		"an ocean":   {[]byte{255, 255, 255, 255}, "an answer of 4294967295 bytes"},
		"cut short":  {[]byte{0, 0, 0, 9, 1}, "deadline exceeded"},
		"no message": {[]byte{0, 0, 0, 0}, "is not a KDC"},
	} {
		_, err := kdc(t, test.answer).Begin(short(), "hbase", "h")
		if !errors.Is(err, ErrKDC) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	r := kerberostest.New(t, "ops/h", "nobody")
	c, err := Open(Options{Keytab: r.Keytab, Config: r.Config})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Begin(t.Context(), "hbase", "h"); !errors.Is(err, ErrKDC) || !strings.Contains(err.Error(), "127.0.0.1:1: connect: connection refused") {
		t.Errorf("refused: %v", err)
	}
	writeFile(t, r.Config, "[libdefaults]\ndns_lookup_kdc = false")
	if c, err = Open(Options{Keytab: r.Keytab, Config: r.Config, Principal: "ops/h@TEST.REALM"}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Begin(t.Context(), "hbase", "h"); !errors.Is(err, ErrKDC) || !strings.Contains(err.Error(), "has no kdc for the realm TEST.REALM") {
		t.Errorf("nowhere: %v", err)
	}
	<-c.turn // somebody else asks
	if _, err := c.Begin(short(), "hbase", "h"); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}
