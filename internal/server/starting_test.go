package server

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// waitingForEtcd returns the options of a server with one client port, which waits for an external etcd.
func waitingForEtcd() config.Options {
	return config.Options{
		Listen: []string{"127.0.0.1:0"}, External: backend.ExternalConfig{Endpoints: []string{"etcd:2379"}},
	}
}

// TestClientsBeforeTheServer checks that clients are disconnected at once during the start, and served afterwards.
func TestClientsBeforeTheServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dial := func() net.Conn {
		t.Helper()
		c, err := net.DialTimeout("tcp", l.Addr().String(), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		return c
	}
	s := newStarting(waitingForEtcd(), &credentials{}, []net.Listener{l})
	silent := dial() // must delay neither the others nor the end
	defer silent.Close()
	for range 3 {
		c := dial()
		_, _ = c.Write([]byte{0, 0, 0, 45}) // the length of a connect request; the read fails, too
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("not sent away: %v", err)
		}
		c.Close()
	}
	s.end()
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = io.WriteString(c, "hello")
			c.Close()
		}
	}()
	c := dial()
	defer c.Close()
	if got, err := io.ReadAll(c); string(got) != "hello" {
		t.Errorf("served %q afterwards: %v", got, err)
	}
}

// TestStartingServerIsAliveButNotReady checks that the admin port reports health during the start, and switches
// handlers afterwards, even on open connections.
func TestStartingServerIsAliveButNotReady(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := newStarting(config.Options{}, &credentials{}, nil)
	port := newAdminPort(config.Options{}, s, zerolog.Nop())
	port.serve(&http.Server{Handler: port}, l)
	defer port.close()
	early, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer early.Close()
	if code, got := get(t, l, "/healthz"); code != http.StatusOK || !strings.HasPrefix(got, "starting: ") {
		t.Errorf("alive: %d %q", code, got)
	}
	s.setReason("it has a reason")
	if code, got := get(t, l, "/readyz"); code != http.StatusServiceUnavailable ||
		got != "starting: it has a reason\n" {
		t.Errorf("ready: %d %q", code, got)
	}
	for _, command := range []string{"srvr", "monitor", "ruok"} {
		const want = `"error" : "This ZooKeeper instance is not currently serving requests"`
		if code, got := get(t, l, "/commands/"+command); code != http.StatusOK || !strings.Contains(got, want) {
			t.Errorf("/commands/%s = %d %q; want 200 and %s", command, code, got, want)
		}
	}
	port.pause()
	if _, err := io.WriteString(early, "GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	port.resume(http.NotFoundHandler())
	if got, err := io.ReadAll(early); !strings.Contains(string(got), " 404 ") {
		t.Errorf("who was connected before is told %q, %v", got, err)
	}
	if code, got := get(t, l, "/readyz"); code != http.StatusNotFound {
		t.Errorf("afterwards: %d %q", code, got)
	}
}

// get requests path from the HTTP server on l.
func get(t *testing.T, l net.Listener, path string) (code int, got string) {
	t.Helper()
	answer, err := http.Get("http://" + l.Addr().String() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

func TestStartingNamesALostMajority(t *testing.T) {
	const reason = "the quorum needs 2 of its 3 members"
	for want, set := range map[string]func(*starting, string){
		`"problems":[{"rule":"Q16"`: (*starting).setReason, `"rule":"Q1"`: (*starting).setNoMajority,
	} {
		s, w := newStarting(config.Options{}, &credentials{}, nil), httptest.NewRecorder()
		set(s, reason)
		s.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/members", nil))
		if got := w.Body.String(); w.Code != http.StatusServiceUnavailable || !strings.Contains(got, want) {
			t.Errorf("%s: got %d %s; want 503 and %s", reason, w.Code, got, want)
		}
	}
}

// A starting server answers words with TLS and without it, as its ports will once it serves.
func TestStartupListenerKeepsToThePortsTransport(t *testing.T) {
	const away = "This ZooKeeper instance is not currently serving requests\n"
	authority := certstest.NewAuthority(t, "ca")
	own := authority.Issue(t, certstest.Spec{Name: "server", Hosts: []string{"server"}}).TLS()
	for _, c := range []struct {
		name                 string
		plainPort, both, tls bool
		want                 string
	}{
		{"plain port", true, false, false, away},
		{"TLS at the plain port", true, false, true, ""},
		{"TLS port", false, false, true, away},
		{"plaintext at the TLS port", false, false, false, ""},
		{"plaintext at a port for both", true, true, false, away},
		{"TLS at a port for both", true, true, true, away},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		d := startupListener{tls: &tls.Config{Certificates: []tls.Certificate{own}}}
		d.words, _ = admin.StartingWords("test", nil)
		if d.o.TLS.Both = c.both; c.plainPort {
			d.o.Listen = []string{l.Addr().String()}
		}
		stop := d.accept([]net.Listener{l})
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if c.tls {
			client = tls.Client(client, &tls.Config{RootCAs: authority.Pool(), ServerName: "server"})
		}
		_, _ = io.WriteString(client, "srvr\n") // the read fails, too
		if got, err := io.ReadAll(client); string(got) != c.want || c.want != "" && err != nil {
			t.Errorf("%s: srvr = %q, %v; want %q", c.name, got, err, c.want)
		}
		client.Close()
		stop()
		l.Close()
	}
}
