package access_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// rig is a server with a plain and a secure port, and what its clients need.
type rig struct {
	plain, secure string
	ca            *certstest.Authority
	me            *certstest.Leaf
}

func serve(t *testing.T, leaf certstest.Spec, need certs.ClientAuth, users map[string]string) *rig {
	t.Helper()
	dir, ca := t.TempDir(), certstest.NewAuthority(t, "ca")
	r := &rig{ca: ca, me: ca.Issue(t, certstest.Spec{Name: "me"})}
	files, err := certs.Open(certs.Options{
		Identity:   certs.Store{Path: ca.Issue(t, leaf).Write(t, dir, "server.pem")},
		Trust:      certs.Store{Path: ca.Write(t, dir, "ca.pem")},
		ClientAuth: need,
	})
	if err != nil {
		t.Fatal(err)
	}
	cfg := shim.Config{TLS: files.Config(), Whitelist: []string{"*"}}
	if users != nil {
		s, err := sasl.Open(sasl.Options{Users: users})
		if err != nil {
			t.Fatal(err)
		}
		cfg.SASL = s.Begin
	}
	store := mem.New()
	server, err := shim.New(t.Context(), cfg, store)
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	for _, port := range []struct {
		address *string
		serve   func(net.Listener) error
	}{{&r.plain, server.Serve}, {&r.secure, server.ServeTLS}} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		*port.address = l.Addr().String()
		serving.Go(func() { _ = port.serve(l) })
	}
	t.Cleanup(func() {
		server.Close()
		serving.Wait()
		store.Close()
	})
	return r
}

func (r *rig) trusting(change func(*tls.Config)) func() (*tls.Config, error) {
	c := &tls.Config{RootCAs: r.ca.Pool(), Certificates: []tls.Certificate{r.me.TLS()}}
	if change != nil {
		change(c)
	}
	return access.Fixed(c)
}

func login(user, password string) func(context.Context, string) (access.Exchange, error) {
	return sasl.Password{User: user, Password: password}.Begin
}

func bounded(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// whoAmI asks the server over package client.
func whoAmI(t *testing.T, address string, a access.Access) []string {
	t.Helper()
	s, err := zkclient.Connect(bounded(t, 20*time.Second), zkclient.Options{
		Servers: []string{address}, Access: a, Timeout: 10 * time.Second, CallTimeout: 10 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	ids, err := s.WhoAmI(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, id := range ids {
		names = append(names, id.Scheme+":"+id.ID)
	}
	if word, err := s.Word(t.Context(), "ruok"); word != "imok" || err != nil {
		t.Errorf("ruok: %q, %v", word, err)
	}
	return names
}

func TestWhoComesIn(t *testing.T) {
	r := serve(t, certstest.Spec{Name: "server"}, certs.Need, map[string]string{"ann": "secret"})
	for name, c := range map[string]struct {
		address string
		access  access.Access
		want    string
	}{
		"plaintext":    {r.plain, access.Access{}, "ip:127.0.0.1"},
		"TLS":          {r.secure, access.Access{TLS: r.trusting(nil)}, "ip:127.0.0.1 x509:CN=me"},
		"SASL":         {r.plain, access.Access{SASL: login("ann", "secret")}, "ip:127.0.0.1 sasl:ann"},
		"TLS and SASL": {r.secure, access.Access{TLS: r.trusting(nil), SASL: login("ann", "secret")}, "ip:127.0.0.1 sasl:ann x509:CN=me"},
	} {
		got := whoAmI(t, c.address, c.access)
		slices.Sort(got)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %s", name, got, c.want)
		}
	}
}

// TestGoZookeeperComesIn: the client library, which knows neither TLS nor SASL, has a
// session with both, before it asks anything and again after a break.
func TestGoZookeeperComesIn(t *testing.T) {
	r := serve(t, certstest.Spec{Name: "server"}, certs.Need, map[string]string{"ann": "secret"})
	var mu sync.Mutex
	var last net.Conn
	a := access.Access{TLS: r.trusting(nil), SASL: login("ann", "secret")}
	s, err := quorum.Connect(bounded(t, 20*time.Second), quorum.Options{Dial: func(ctx context.Context) (net.Conn, error) {
		c, err := a.Dial(ctx, "tcp", r.secure)
		mu.Lock()
		defer mu.Unlock()
		last = c
		return c, err
	}, Timeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	ctx := bounded(t, 20*time.Second)
	anns := []zk.ACL{{Perms: zk.PermAll, Scheme: "sasl", ID: "ann"}}
	if _, err := s.Create(ctx, "/anns", []byte("x"), 0, anns); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Get(ctx, "/anns"); err != nil {
		t.Error(err)
	}
	_, turned := s.Connected()
	mu.Lock()
	last.Close()
	mu.Unlock()
	<-turned
	if data, _, err := s.Get(ctx, "/anns"); err != nil || string(data) != "x" {
		t.Errorf("after the break: %q, %v", data, err)
	}
	// Others may not.
	other, err := quorum.Connect(ctx, quorum.Options{Servers: []string{r.secure}, Access: access.Access{TLS: r.trusting(nil)}, Timeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if _, _, err := other.Get(ctx, "/anns"); !errors.Is(err, zk.ErrNoAuth) {
		t.Error(err)
	}
	// The views' source reads by the same.
	source, err := zksource.New(zksource.Options{Servers: []string{r.secure}, Roots: []string{"/anns"}, Dial: a.Dial})
	if err != nil {
		t.Fatal(err)
	}
	if z, _, err := source.Read(ctx, "/anns"); err != nil || string(z.Data) != "x" {
		t.Errorf("%q, %v", z.Data, err)
	}
	if about, err := source.About(ctx); err != nil || about.Kind != "hquorum" {
		t.Errorf("%+v, %v", about, err)
	}
}

// enter opens a session, or says why there is none at the first attempt.
func enter(t *testing.T, address string, a access.Access) error {
	t.Helper()
	if a.SASL != nil {
		s, err := zkclient.Connect(bounded(t, 20*time.Second), zkclient.Options{
			Servers: []string{address}, Access: a, Timeout: 10 * time.Second, CallTimeout: 10 * time.Second,
		})
		if err == nil {
			s.Close()
		}
		return err
	}
	c, err := a.Dial(bounded(t, 20*time.Second), "tcp", address)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := io.WriteString(c, "ruok"); err != nil {
		return err
	}
	_, err = io.ReadAll(c)
	return err
}

func TestWhyNobodyComesIn(t *testing.T) {
	good := serve(t, certstest.Spec{Name: "server"}, certs.Need, map[string]string{"ann": "secret"})
	old := serve(t, certstest.Spec{Name: "server", NotAfter: time.Now().Add(-time.Hour)}, certs.None, nil)
	elsewhere := serve(t, certstest.Spec{Name: "server", IPs: []net.IP{net.IPv4(10, 0, 0, 1)}}, certs.None, nil)
	theirs := certstest.NewAuthority(t, "theirs")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	leaf := theirs.Issue(t, certstest.Spec{Name: "me"}).TLS() // shown whatever authorities the server names
	anyway := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &leaf, nil }
	secret := access.Access{SASL: login("ann", "hunter2")}
	with := func(c func() (*tls.Config, error)) access.Access { return access.Access{TLS: c} }
	for name, c := range map[string]struct {
		address string
		access  access.Access
		kind    error
		text    string
	}{
		"TLS to a plain port": {good.plain, with(good.trusting(nil)), access.ErrPlain, "plain port"},
		"another authority": {good.secure, with(good.trusting(func(c *tls.Config) { c.RootCAs = theirs.Pool() })),
			access.ErrUntrusted, `"CN=server", issued by "CN=ca"`},
		"expired": {old.secure, with(old.trusting(nil)), access.ErrExpired, "valid from "},
		"another name": {elsewhere.secure, with(elsewhere.trusting(nil)),
			access.ErrName, `than "127.0.0.1": it has 10.0.0.1`},
		"no certificate": {good.secure, with(good.trusting(func(c *tls.Config) { c.Certificates = nil })),
			access.ErrMissing, "requires a client certificate"},
		"no certificate, 1.2": {good.secure,
			with(good.trusting(func(c *tls.Config) { c.Certificates, c.MaxVersion = nil, tls.VersionTLS12 })),
			access.ErrMissing, "requires a client certificate"},
		"a certificate of others": {good.secure,
			with(good.trusting(func(c *tls.Config) { c.Certificates, c.GetClientCertificate = nil, anyway })),
			access.ErrCertificate, "refuses"},
		"an old version": {good.secure,
			with(good.trusting(func(c *tls.Config) {
				c.MinVersion, c.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
			})),
			access.ErrVersion, "no TLS version"},
		"a wrong password": {good.plain, secret, access.ErrRefused, "its log says"},
		"no SASL":          {old.plain, secret, access.ErrNoSASL, ""},
	} {
		err := enter(t, c.address, c.access)
		var fault *access.Error
		if !errors.Is(err, c.kind) || !errors.As(err, &fault) || !strings.Contains(err.Error(), c.text) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %v", name, err, c.kind)
		}
	}
	ctx := bounded(t, 20*time.Second)
	if _, err := quorum.Connect(ctx, quorum.Options{Servers: []string{good.plain}, Access: secret}); !errors.Is(err, access.ErrRefused) {
		t.Errorf("a session: %v", err)
	}
	for patience := 300 * time.Millisecond; ; patience *= 2 { // enough for one attempt
		_, err := quorum.Connect(bounded(t, patience), quorum.Options{Servers: []string{good.plain}, Access: access.Access{TLS: good.trusting(nil)}})
		if errors.Is(err, access.ErrPlain) && errors.Is(err, context.DeadlineExceeded) {
			break
		}
		if patience > 10*time.Second {
			t.Errorf("a session: %v", err)
			break
		}
	}
	source, err := zksource.New(zksource.Options{Servers: []string{good.plain}, Dial: secret.Dial})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := source.Read(ctx, "/"); !errors.Is(err, access.ErrRefused) || !errors.Is(err, zksource.ErrUnreachable) {
		t.Errorf("a source: %v", err)
	}
	if !access.Secure(ctx, good.secure) || access.Secure(ctx, good.plain) || access.Secure(bounded(t, 10*time.Millisecond), silent.Addr().String()) {
		t.Error("which port speaks TLS is not seen")
	}
}

// TestAFirstWordMayFail: what a connection that was cut says is not taken for TLS's.
func TestAFirstWordMayFail(t *testing.T) {
	r := serve(t, certstest.Spec{Name: "server"}, certs.None, nil)
	c, err := access.Access{TLS: r.trusting(nil)}.Dial(t.Context(), "tcp", r.secure)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(c, "ruok"); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(c); string(text) != "imok" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
	c.Close()
	var fault *access.Error
	if _, err := c.Read(make([]byte, 1)); err == nil || errors.As(err, &fault) {
		t.Error(err)
	}
	broken := errors.New("broken files")
	if _, err := (access.Access{TLS: func() (*tls.Config, error) { return nil, broken }}).Dial(t.Context(), "tcp", r.secure); !errors.Is(err, broken) {
		t.Error(err)
	}
	if _, err := (access.Access{}).Dial(t.Context(), "tcp", "127.0.0.1:1"); err == nil {
		t.Error("nothing listens there")
	}
}
