package hbaseclient

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
)

const (
	host = "rs1.example"
	ok   = "HTTP/1.1 200 OK\r\n\r\n"
)

// site is a web port on loopback. Like Jetty, it answers TLS on a plain port with status 400, and the reverse with no
// HTTP at all.
type site struct {
	at                  WebPort
	options             hbaserpc.Options
	logins              *sasl.Server // nil if it needs none
	connections, tokens atomic.Int32
}

func newSite(t *testing.T, https, spnego bool) *site {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	ca, realm := certstest.NewAuthority(t, "ca"), kerberostest.New(t, "HTTP/"+host, "hquorum")
	s := &site{at: WebPort{Host: host, Address: netip.MustParseAddrPort(l.Addr().String())}}
	s.options.TLS = &tls.Config{RootCAs: ca.Pool()}
	s.options.Credentials = func() (*kerberos.Client, error) {
		return kerberos.Open(kerberos.Options{Cache: realm.Cache, Config: realm.Config})
	}
	if https {
		leaf := ca.Issue(t, certstest.Spec{Hosts: []string{host}})
		l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{leaf.TLS()}})
	}
	if spnego {
		const principal = "HTTP/" + host + "@" + kerberostest.Name
		s.logins, err = sasl.Open(sasl.Options{Keytab: realm.Keytab, Principal: principal})
		if err != nil {
			t.Fatal(err)
		}
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			s.connections.Add(1)
			_, _ = io.WriteString(c, s.answer(bufio.NewReader(c))) // the client may have left
			c.Close()
		}
	}()
	return s
}

func (s *site) answer(in *bufio.Reader) string {
	const bad = "HTTP/1.1 400 Bad Request\r\n\r\n"
	if method, _ := in.Peek(3); string(method) != http.MethodGet {
		return bad
	}
	r, err := http.ReadRequest(in)
	if err != nil {
		return bad
	}
	text, sent := strings.CutPrefix(r.Header.Get("Authorization"), "Negotiate ")
	if sent {
		s.tokens.Add(1)
	}
	if s.logins == nil {
		return ok + "page"
	}
	var o negTokenInit
	token, _ := base64.StdEncoding.DecodeString(text) // a bad one is refused below
	_, _ = asn1.UnmarshalWithParams(token, &o, "application,tag:0")
	if _, err := s.logins.Begin().Step(o.Init.Token); err != nil || !sent {
		return "HTTP/1.1 401 No\r\nWWW-Authenticate: Negotiate\r\n\r\n"
	}
	return ok + "page"
}

func get(t *testing.T, c *WebClient, at WebPort) (string, error) {
	var page strings.Builder
	err := c.Get(t.Context(), at, "/jmx", 100, func(r io.Reader) error {
		_, err := io.Copy(&page, r)
		return err
	})
	return page.String(), err
}

func TestFindsOutWhatThePortRequires(t *testing.T) {
	for _, c := range []struct{ https, spnego bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		s := newSite(t, c.https, c.spnego)
		client := NewWebClient(s.options)
		client.https.Store(!c.https)
		for range 2 {
			s.connections.Store(0)
			if got, err := get(t, client, s.at); got != "page" || err != nil {
				t.Errorf("%+v: got %q, %v; want the page", c, got, err)
			}
		}
		if n, tokens := s.connections.Load(), s.tokens.Load(); n != 1 || (tokens > 0) != c.spnego {
			t.Errorf("%+v: got %d connections for the second page, and %d tokens; want 1, and tokens only on demand",
				c, n, tokens)
		}
	}
}

func TestWithholdsTheLogin(t *testing.T) {
	distrust := func(s *site) { s.options.MayLogIn = func(bool) error { return errors.New("made up") } }
	for want, c := range map[string]struct {
		https bool
		stage func(*site)
	}{
		"made up":                 {true, distrust},
		"SSL_CERT_FILE":           {true, func(s *site) { s.options.TLS = nil }},
		"lacks the server's name": {true, func(s *site) { s.options.TLS.ServerName = "other.example" }},
		"hbase.ssl.enabled":       {false, func(s *site) { s.at.Guessed = true }},
		"no credentials":          {false, func(s *site) { s.options.Credentials = nil }},
	} {
		s := newSite(t, c.https, true)
		c.stage(s)
		client := NewWebClient(s.options)
		client.spnego.Store(true)
		_, err := get(t, client, s.at)
		if !errors.Is(err, hbaserpc.ErrAuthentication) || !strings.Contains(err.Error(), want) || s.tokens.Load() > 0 {
			t.Errorf("got %v after %d tokens; want %q and no token", err, s.tokens.Load(), want)
		}
	}
}

func TestBadAnswers(t *testing.T) {
	for answer, want := range map[string]string{
		"":                                 "in time",
		ok + "never ends":                  "in time",
		ok + strings.Repeat("secret", 100): "too large",
		"HTTP/1.1 302 secret\r\nLocation: /secret\r\n\r\n":         "status 302",
		"HTTP/1.1 403 secret\r\n\r\n":                              "admin.users",
		"HTTP/1.1 200 OK\r\n" + strings.Repeat("A: b\r\n", 20_000): "neither HTTP nor HTTPS",
		"secret\r\n\r\n": "neither HTTP nor HTTPS",
	} {
		synctest.Test(t, func(t *testing.T) {
			client := NewWebClient(hbaserpc.Options{Dial: func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				go func() { _, _ = io.Copy(io.Discard, far) }()
				go func() { _, _ = io.WriteString(far, answer) }()
				return near, nil
			}})
			began := time.Now()
			_, err := get(t, client, WebPort{Host: host})
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") ||
				time.Since(began) > WebTimeout {
				t.Errorf("%.30q: got %v after %v; want %q within %v", answer, err, time.Since(began), want, WebTimeout)
			}
		})
	}
}
