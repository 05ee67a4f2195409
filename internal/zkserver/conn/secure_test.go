package conn_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// journal is a log that several goroutines write.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

// await returns when the log has all of parts in a line.
func (j *journal) await(t *testing.T, parts ...string) {
	t.Helper()
	poll.UntilNil(t, 10*time.Second, "a line in the log", func() error {
		j.mu.Lock()
		text := j.text.String()
		j.mu.Unlock()
		for line := range strings.SplitSeq(text, "\n") {
			if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
				return nil
			}
		}
		return fmt.Errorf("want one with %q, got:\n%s", parts, text)
	})
}

// secured is a server with a plain, a secure and a common port.
type secured struct {
	*zkserver.Server
	plain, secure, both string
	ca                  *certstest.Authority
	log                 journal
}

func serveSecured(t *testing.T, cfg zkserver.Config, auth certs.ClientAuth) *secured {
	t.Helper()
	x := &secured{ca: certstest.NewAuthority(t, "ca")}
	dir := t.TempDir()
	files, err := certs.Open(certs.Options{
		Identity: certs.Store{Path: x.ca.Issue(t, certstest.Spec{Name: "server"}).Write(t, dir, "server.pem")},
		Trust:    certs.Store{Path: x.ca.Write(t, dir, "ca.pem")}, ClientAuth: auth, Log: zerolog.Nop(),
	})
	if err != nil {
		t.Fatal(err)
	}
	cfg.TLS, cfg.Log, cfg.Whitelist = files.Config(), zerolog.New(&x.log), []string{"*"}
	if x.Server, err = zkserver.New(context.Background(), cfg, memstore.New()); err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	for _, port := range []struct {
		addr  *string
		serve func(net.Listener) error
	}{{&x.plain, x.Serve}, {&x.secure, x.ServeTLS}, {&x.both, x.ServeBoth}} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		*port.addr = l.Addr().String()
		serving.Go(func() {
			if err := port.serve(l); err != nil {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() {
		if err := x.Close(); err != nil {
			t.Error(err)
		}
		serving.Wait()
	})
	return x
}

// config is a client's, which shows leaf unless that is nil.
func (x *secured) config(leaf *certstest.Leaf) *tls.Config {
	c := &tls.Config{RootCAs: x.ca.Pool(), ServerName: "127.0.0.1"}
	if leaf != nil {
		own := leaf.TLS()
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	}
	return c
}

func (x *secured) dial(t *testing.T, addr string, leaf *certstest.Leaf) net.Conn {
	t.Helper()
	return tls.Client(connect(t, addr), x.config(leaf))
}

// closed demands that the server ends the connection.
func closed(t *testing.T, nc net.Conn) {
	t.Helper()
	if err := nc.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, nc); err != nil {
		if timeout, ok := err.(net.Error); ok && timeout.Timeout() {
			t.Error("the connection is left open")
		}
	}
	nc.Close()
}

func TestCertificateIsAnIdentity(t *testing.T) {
	x := serveSecured(t, zkserver.Config{X509Super: "CN=root"}, certs.Want)
	ann, bob, root := x.ca.Issue(t, certstest.Spec{Name: "ann"}), x.ca.Issue(t, certstest.Spec{Name: "bob"}), x.ca.Issue(t, certstest.Spec{Name: "root"})
	open := func(addr string, leaf *certstest.Leaf) *conntest.Client {
		c := conntest.New(t, x.dial(t, addr, leaf))
		c.Open(10 * time.Second)
		return c
	}
	owner := open(x.secure, ann)
	var who proto.WhoAmIResponse
	owner.Must(proto.OpWhoAmI, nil, &who)
	if want := []znode.ID{{Scheme: "ip", ID: "127.0.0.1"}, {Scheme: "x509", ID: "CN=ann"}}; !slices.Equal(who.Clients, want) {
		t.Errorf("clients %v", who.Clients)
	}
	owner.Must(proto.OpCreate, proto.CreateRequest{Path: "/s", Data: bytes.Repeat([]byte("x"), 100_000), ACL: []znode.ACL{{Perms: znode.All, ID: znode.ID{Scheme: "auth"}}}}.Append, &proto.CreateResponse{})
	owner.Must(proto.OpAuth, proto.AuthPacket{Scheme: "x509"}.Append, nil) // it is known
	for name, c := range map[string]struct {
		client *conntest.Client
		want   proto.Code
	}{
		"ann again":     {open(x.both, ann), proto.OK},
		"bob":           {open(x.secure, bob), proto.NoAuth},
		"root":          {open(x.secure, root), proto.OK},
		"nobody":        {open(x.secure, nil), proto.NoAuth},
		"nobody, plain": {plainClient(t, x.both), proto.NoAuth},
	} {
		if f := c.client.Call(proto.OpGetData, get("/s", false)); f.Err != c.want || f.Err == proto.OK && len(f.Body) < 100_000 {
			t.Errorf("%s: %v, %d bytes", name, f.Err, len(f.Body))
		}
		f := c.client.Call(proto.OpSetACL, proto.SetACLRequest{Path: "/s", ACL: []znode.ACL{{Perms: znode.All, ID: znode.ID{Scheme: "x509", ID: "no name"}}}, Version: -1}.Append)
		if f.Err != proto.InvalidACL && c.want == proto.OK {
			t.Errorf("%s: an ACL of nobody: %v", name, f.Err)
		}
	}
	nobody := open(x.secure, nil)
	if f := nobody.Call(proto.OpAuth, proto.AuthPacket{Scheme: "x509", Auth: []byte("CN=ann")}.Append); f.Err != proto.AuthFailed {
		t.Errorf("addauth x509: %v", f.Err)
	}
	nobody.Closed()
}

// A certificate that nobody has checked proves nothing.
func TestUncheckedCertificate(t *testing.T) {
	ca, stranger := certstest.NewAuthority(t, "ca"), certstest.NewAuthority(t, "stranger")
	s, err := zkserver.New(context.Background(), zkserver.Config{TLS: &tls.Config{
		Certificates: []tls.Certificate{ca.Issue(t, certstest.Spec{Name: "server"}).TLS()}, ClientAuth: tls.RequestClientCert,
	}}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.ServeTLS(l) }() // until Close
	x := &secured{ca: ca}
	c := conntest.New(t, x.dial(t, l.Addr().String(), stranger.Issue(t, certstest.Spec{Name: "root"})))
	c.Open(10 * time.Second)
	var who proto.WhoAmIResponse
	c.Must(proto.OpWhoAmI, nil, &who)
	if want := []znode.ID{{Scheme: "ip", ID: "127.0.0.1"}}; !slices.Equal(who.Clients, want) {
		t.Errorf("clients %v", who.Clients)
	}
}

func plainClient(t *testing.T, addr string) *conntest.Client {
	t.Helper()
	c := conntest.New(t, connect(t, addr))
	c.Open(10 * time.Second)
	return c
}

// A four-letter word is answered over TLS, and the end is a proper one.
func TestWordsOverTLS(t *testing.T) {
	x := serveSecured(t, zkserver.Config{}, certs.Want)
	for _, addr := range []string{x.secure, x.both} {
		nc := x.dial(t, addr, nil)
		if _, err := nc.Write([]byte("ruok")); err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(nc)
		if string(text) != "imok" || err != nil {
			t.Errorf("%q, %v", text, err)
		}
		nc.Close()
	}
	if got := conntest.Text(t, connect(t, x.both), "ruok"); got != "imok" {
		t.Errorf("plain: %q", got)
	}
	if got := conntest.Text(t, connect(t, x.plain), "conf"); strings.Contains(got, "clientPort=-1") || strings.Contains(got, "secureClientPort=-1") {
		t.Errorf("conf: %q", got)
	}
}

func TestRefusedForTLS(t *testing.T) {
	x := serveSecured(t, zkserver.Config{MaxClientCnxns: -1}, certs.Need)
	good := x.ca.Issue(t, certstest.Spec{Name: "ann"})
	stranger := certstest.NewAuthority(t, "stranger")
	request := append([]byte{0, 0, 0, 45}, make([]byte, 45)...)
	for name, c := range map[string]struct {
		come func() net.Conn
		want []string
	}{
		"expired": {func() net.Conn {
			return x.dial(t, x.secure, x.ca.Issue(t, certstest.Spec{Name: "ann", NotAfter: time.Now().Add(-time.Hour)}))
		}, []string{"expired", "renew it"}},
		"stranger": {func() net.Conn { return x.dial(t, x.secure, stranger.Issue(t, certstest.Spec{Name: "ann"})) },
			[]string{"signed by an untrusted CA"}},
		"none": {func() net.Conn { return x.dial(t, x.both, nil) }, []string{"sent no certificate"}},
		"for servers": {func() net.Conn {
			return x.dial(t, x.secure, x.ca.Issue(t, certstest.Spec{Name: "ann", ServerOnly: true}))
		}, []string{"lacks clientAuth"}},
		"TLS 1.1": {func() net.Conn {
			config := x.config(good)
			config.MinVersion, config.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
			return tls.Client(connect(t, x.secure), config)
		}, []string{"only TLS versions that are refused"}},
		"wrong name": {func() net.Conn {
			config := x.config(good)
			config.ServerName = "elsewhere.example"
			return tls.Client(connect(t, x.secure), config)
		}, []string{"the client refuses this server's certificate"}},
		"plaintext": {func() net.Conn {
			nc := connect(t, x.secure)
			_, _ = nc.Write(request)
			return nc
		}, []string{"plaintext where TLS is expected", "zookeeper.client.secure"}},
		"a word": {func() net.Conn {
			nc := connect(t, x.secure)
			_, _ = nc.Write([]byte("ruok"))
			return nc
		}, []string{"plaintext where TLS is expected"}},
		"TLS to the plain port": {func() net.Conn { return x.dial(t, x.plain, good) },
			[]string{"TLS where plaintext is expected", "client.portUnification"}},
		"nonsense in TLS": {func() net.Conn {
			nc := connect(t, x.secure)
			_, _ = nc.Write(bytes.Repeat([]byte{tlsByte}, 1000))
			return nc
		}, []string{"TLS handshake failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			nc := c.come()
			if secure, ok := nc.(*tls.Conn); ok {
				_ = secure.Handshake() // with 1.3 the refusal comes behind it
				_, _ = secure.Write(request)
			}
			closed(t, nc)
			x.log.await(t, append(c.want, "connection refused", `"client":"/127.0.0.1:`)...)
		})
	}
	anonymous := map[bool]int{}
	for _, r := range x.Traffic().Logins {
		anonymous[r.Anonymous] += r.Count
	}
	if anonymous[false] != 3 || anonymous[true] != 2 {
		t.Errorf("got the refused logins %+v; want 3 with a certificate, and 2 without", x.Traffic().Logins)
	}
	text := conntest.Text(t, connect(t, x.plain), "mntr")
	for _, figure := range []string{"zk_unsuccessful_handshake\t7\n", "zk_outstanding_tls_handshake\t0\n", "zk_tls_handshake_exceeded\t0\n", "zk_auth_failed_count\t7\n"} {
		if !strings.Contains(text, figure) {
			t.Errorf("mntr has no %q:\n%s", figure, text)
		}
	}
}

const tlsByte = 0x16

// Clients that never say a word keep nobody else waiting, and are cut.
func TestMuteClients(t *testing.T) {
	x := serveSecured(t, zkserver.Config{MaxClientCnxns: -1}, certs.Want)
	for range 20 {
		defer connect(t, x.both).Close()
	}
	half := connect(t, x.both)
	if _, err := half.Write([]byte{tlsByte, 3, 1}); err != nil {
		t.Fatal(err)
	}
	plainClient(t, x.both)
	conntest.New(t, x.dial(t, x.both, nil)).Open(10 * time.Second)
	impatient := serveSecured(t, zkserver.Config{DetectTLS: time.Millisecond}, certs.Want)
	closed(t, connect(t, impatient.both))
	impatient.log.await(t, "sent nothing in time")
	// The half-open handshake does not keep the server from closing, either.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := x.Drain(ctx); err != nil {
		t.Errorf("drain: %v", err)
	}
	closed(t, half)
}

// When there are too many handshakes, the new one is refused as long as the others
// are fresh.
func TestTooManyHandshakes(t *testing.T) {
	x := serveSecured(t, zkserver.Config{MaxHandshakes: 2, MaxClientCnxns: -1}, certs.Want)
	for range 2 {
		defer connect(t, x.secure).Close()
	}
	poll.Until(t, time.Minute, "two handshakes", func() bool {
		return strings.Contains(conntest.Text(t, connect(t, x.plain), "mntr"), "zk_outstanding_tls_handshake\t2\n")
	})
	closed(t, connect(t, x.secure))
	x.log.await(t, "too many TLS handshakes")
	if text := conntest.Text(t, connect(t, x.plain), "mntr"); !strings.Contains(text, "zk_tls_handshake_exceeded\t1\n") {
		t.Error(text)
	}
}
