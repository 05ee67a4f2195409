package sasl

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// talk sends requests, each when the one before it is answered, and returns what comes back, a line each. Nonces and
// zxids but 0 are left out.
func talk(t *testing.T, address string, ops []wire.Op) string {
	t.Helper()
	c, err := wire.Dial(address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	request := wire.ConnectRequest{Timeout: 40000, Password: make([]byte, 16), HasReadOnly: true}
	if _, err := c.Handshake(request.Frame(), patience); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for i, op := range ops {
		xid := op.Xid()
		if xid == 0 {
			xid = int32(i + 1)
		}
		if _, err := c.Write(op.Frame(xid)); err != nil {
			return b.String() + "closed\n"
		}
		f, err := c.Read(patience)
		if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
			return b.String() + "closed\n"
		}
		if err != nil {
			t.Fatal(err)
		}
		body := string(f.Body)
		if at := strings.Index(body, `nonce="`); at >= 0 {
			body = body[4:at] + body[at+len(`nonce="`):][strings.Index(body[at+len(`nonce="`):], `"`):] // its length varies, too
		}
		if op.Code != wire.SASL {
			body = ""
		}
		fmt.Fprintf(&b, "%v xid %d zxid is 0: %v, code %d, %q\n", op.Code, f.Xid, f.Zxid == 0, f.Err, body)
	}
	return b.String()
}

// TestRefusals: who may not stay is told so as ZooKeeper tells it.
func TestRefusals(t *testing.T) {
	suite.In(t, suite.Compat)
	token := func(s string) wire.Op { return wire.Op{Code: wire.SASL, Data: []byte(s)} }
	begin, exists := wire.Op{Code: wire.SASL, Data: []byte{}}, wire.Op{Code: wire.Exists, Path: "/"}
	digest := wire.Op{Code: wire.Auth, Scheme: "digest", Data: []byte("bob:secret")}
	wrong := token(`username="ann",realm="zk-sasl-md5",nonce="x",cnonce="y",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",response=00000000000000000000000000000000,qop=auth`)
	conversations := map[string][]wire.Op{
		"a read":                     {exists},
		"a ping":                     {{Code: wire.Ping}},
		"the end":                    {{Code: wire.CloseSession}},
		"a write":                    {{Code: wire.Create, Path: "/x", ACL: []wire.ACL{{Perms: 31, Scheme: "world", ID: "anyone"}}}, exists},
		"a digest, then a read":      {digest, exists},
		"addauth sasl":               {{Code: wire.Auth, Scheme: "sasl", Data: []byte("ann")}, exists},
		"a token before its time":    {token("x"), exists},
		"a wrong answer":             {begin, wrong, exists},
		"a wrong answer, once more":  {begin, wrong, begin, wrong, exists},
		"nonsense":                   {begin, token("nonsense"), exists},
		"a challenge alone":          {begin, exists},
		"two challenges":             {begin, begin, exists},
		"null":                       {{Code: wire.SASL}, exists},
		"a token that is cut short":  {{Code: wire.SASL, Raw: []byte{0, 0, 0, 9, 1}}, exists},
		"a token without its length": {{Code: wire.SASL, Raw: []byte{}}, exists},
	}
	jaas := write(t, t.TempDir(), "server.jaas", serverJAAS)
	for name, with := range map[string]settings{
		"by default":               {},
		"allowSaslFailedClients":   {"allowSaslFailedClients": "true"},
		"sessionRequireClientSASL": {"sessionRequireClientSASLAuth": "true", "allowSaslFailedClients": "true"},
		"enforce.auth":             {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest, sasl"},
	} {
		t.Run(name, func(t *testing.T) {
			p := both(t, jaas, "", with)
			for what, ops := range conversations {
				if got, want := talk(t, p.ours.Addr(), ops), talk(t, p.theirs.Addr(), ops); got != want {
					t.Errorf("%s:\nhquorum:\n%s\nZooKeeper:\n%s", what, got, want)
				}
			}
		})
	}
}
