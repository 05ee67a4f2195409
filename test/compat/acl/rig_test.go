package acl

import (
	"context"
	"crypto/md5"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const patience = 30 * time.Second

const jaas = `Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_ann="secret"
  user_super="x" // whom every ACL of the scheme lets in
  user_root="y";
};
`

// superDigest is of "super:admin".
const superDigest = "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="

// sides are the two servers.
type sides struct {
	names  []string
	plain  []string // addresses
	secure []string
	tls    map[string]*tls.Config // by the client's name
	// The servers' audit logs, and their sessions: each has the place of its client.
	stop     []func()
	logs     []string
	sessions []map[string]int
}

func start(t *testing.T) *sides {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "jaas.conf")
	if err := os.WriteFile(file, []byte(jaas), 0o600); err != nil {
		t.Fatal(err)
	}
	ca := certstest.NewAuthority(t, "ca")
	server, trust := ca.Issue(t, certstest.Spec{Name: "server"}).Write(t, dir, "server.pem"), ca.Write(t, dir, "ca.pem")
	s := &sides{names: []string{"hquorum", "ZooKeeper"}, tls: map[string]*tls.Config{}}
	for _, name := range []string{"ann", "root"} {
		c := &tls.Config{RootCAs: ca.Pool(), ServerName: "127.0.0.1"}
		own := ca.Issue(t, certstest.Spec{Name: name}).TLS()
		c.Certificates = []tls.Certificate{own}
		s.tls[name] = c
	}
	cfg := func() (lines map[string]string) {
		port, err := peer.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		s.secure = append(s.secure, fmt.Sprintf("127.0.0.1:%d", port))
		return map[string]string{
			"secureClientPort": fmt.Sprint(port), "secureClientPortAddress": "127.0.0.1", "ssl.keyStore.location": server, "ssl.trustStore.location": trust,
			"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "superUser": "root",
			"X509AuthenticationProvider.superUser": "CN=root", "DigestAuthenticationProvider.superDigest": superDigest,
		}
	}
	var text strings.Builder
	for key, value := range cfg() {
		fmt.Fprintf(&text, "%s=%s\n", key, value)
	}
	trail := filepath.Join(dir, "audit.log")
	h, err := peer.StartHquorum(context.Background(), peer.HquorumOptions{ZooCfg: text.String() + "maxClientCnxns=0\nextendedTypesEnabled=true\n", Args: []string{"--jaas-conf", file, "--audit-log", trail}})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, h)
	z, err := peer.StartZooKeeper(context.Background(), peer.ZooKeeperOptions{Audit: true, Config: cfg(), Properties: map[string]string{
		"java.security.auth.login.config": file, "zookeeper.serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
	}})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, z)
	s.plain = []string{h.Addr(), z.Addr()}
	s.logs, s.sessions = []string{trail, z.AuditLog()}, []map[string]int{{}, {}}
	for _, process := range []*peer.Process{h.Process, z.Process} {
		s.stop = append(s.stop, func() {
			if err := process.Terminate(patience); errors.Is(err, peer.ErrStillRunning) { // a JVM ends with 143
				t.Error(err)
			}
		})
	}
	return s
}

// actor is a client, with one connection to each side.
type actor struct {
	name  string
	conns []*wire.Conn
	xid   int32
}

// kind is how a client proves who it is.
type kind struct {
	name    string
	cert    string   // of its certificate, "" for no TLS
	digests []string // of addauth
	sasl    [2]string
}

func (s *sides) join(t *testing.T, k kind) *actor {
	t.Helper()
	a := &actor{name: k.name}
	for i := range s.names {
		var c *wire.Conn
		if k.cert != "" {
			nc, err := tls.Dial("tcp", s.secure[i], s.tls[k.cert])
			if err != nil {
				t.Fatal(err)
			}
			c = wire.On(nc)
		} else {
			var err error
			if c, err = wire.Dial(s.plain[i]); err != nil {
				t.Fatal(err)
			}
		}
		t.Cleanup(func() { _ = c.Close() })
		request := wire.ConnectRequest{Timeout: 40000, Password: make([]byte, 16), HasReadOnly: true}
		answer, err := c.Handshake(request.Frame(), patience)
		if err != nil || answer.SessionID == 0 {
			t.Fatalf("%s: %+v, %v", s.names[i], answer, err)
		}
		a.conns = append(a.conns, c)
		s.sessions[i][fmt.Sprintf("0x%x", answer.SessionID)] = len(s.sessions[i])
	}
	for _, digest := range k.digests {
		a.must(t, wire.Op{Code: wire.Auth, Scheme: "digest", Data: []byte(digest)})
	}
	if k.sasl[0] != "" {
		a.prove(t, k.sasl[0], k.sasl[1])
	}
	return a
}

// ask asks both sides, and returns their answers.
func (a *actor) ask(t *testing.T, op wire.Op) (codes []wire.Err, replies []wire.Reply) {
	t.Helper()
	a.xid++
	for _, c := range a.conns {
		if _, err := c.Write(op.Frame(a.xid)); err != nil {
			t.Fatalf("%s: %v: %v", a.name, op.Code, err)
		}
	}
	for _, c := range a.conns {
		f, err := c.Read(patience)
		if err != nil {
			t.Fatalf("%s: %v: %v", a.name, op.Code, err)
		}
		var r wire.Reply
		if f.Err == wire.OK {
			if r, err = wire.DecodeReply(op.Code, f.Body); err != nil {
				t.Fatalf("%s: %v: %v", a.name, op.Code, err)
			}
		}
		codes, replies = append(codes, f.Err), append(replies, r)
	}
	return codes, replies
}

func (a *actor) must(t *testing.T, op wire.Op) []wire.Reply {
	t.Helper()
	codes, replies := a.ask(t, op)
	for _, code := range codes {
		if code != wire.OK {
			t.Fatalf("%s: %v %s: %v", a.name, op.Code, op.Path, codes)
		}
	}
	return replies
}

var nonce = regexp.MustCompile(`nonce="([^"]*)"`)

// prove goes through DIGEST-MD5. The challenges of both sides must say the same but for their nonces.
func (a *actor) prove(t *testing.T, user, password string) {
	t.Helper()
	sum := func(parts ...string) string {
		s := md5.Sum([]byte(strings.Join(parts, ":")))
		return hex.EncodeToString(s[:])
	}
	var challenges []string
	for _, c := range a.conns {
		call := func(token string) string {
			t.Helper()
			a.xid++
			if _, err := c.Write(wire.Op{Code: wire.SASL, Data: []byte(token)}.Frame(a.xid)); err != nil {
				t.Fatal(err)
			}
			f, err := c.Read(patience)
			if err != nil || f.Err != wire.OK || f.Zxid != 0 || len(f.Body) < 4 {
				t.Fatalf("%+v, %v", f, err)
			}
			return string(f.Body[4:])
		}
		challenge := call("")
		n := nonce.FindStringSubmatch(challenge)
		if n == nil {
			t.Fatalf("no nonce in %s", challenge)
		}
		challenges = append(challenges, nonce.ReplaceAllString(challenge, ""))
		const realm, uri, nc, cnonce = "zk-sasl-md5", "zookeeper/zk-sasl-md5", "00000001", "abcdef"
		secret := md5.Sum([]byte(user + ":" + realm + ":" + password))
		a1 := sum(string(secret[:]), n[1], cnonce)
		response := sum(a1, n[1], nc, cnonce, "auth", sum("AUTHENTICATE", uri))
		end := call(fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",nc=%s,cnonce="%s",digest-uri="%s",maxbuf=65536,response=%s,qop=auth`,
			user, realm, n[1], nc, cnonce, uri, response))
		if want := "rspauth=" + sum(a1, n[1], nc, cnonce, "auth", sum("", uri)); end != want {
			t.Fatalf("%s instead of %s", end, want)
		}
	}
	slices.Sort(challenges)
	if challenges[0] != challenges[1] {
		t.Errorf("challenges differ: %q", challenges)
	}
}
