package local

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// announce returns a server that was announced and then found, and the listener for its clients.
func announce(t *testing.T, about About) (Server, net.Listener) {
	t.Helper()
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { port.Close() })
	l, err := Listen([]net.Addr{port.Addr()})
	if err != nil {
		t.Fatal(err)
	}
	server := NewHTTPServer(t.Context(), func() About { return about }, http.NotFoundHandler())
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
	all := All()
	i := slices.IndexFunc(all, func(s Server) bool { return s.Serves(port.Addr().(*net.TCPAddr).AddrPort()) })
	if i < 0 {
		t.Fatalf("found %v, want a server at %v", all, port.Addr())
	}
	return all[i], port
}

func TestEachOfThreeIsFound(t *testing.T) {
	for _, dir := range []string{"/a", "/b", "/c"} {
		s, port := announce(t, About{DataDir: dir})
		got, err := s.About(t.Context())
		want := About{DataDir: dir, Allowed: true}
		if err != nil || got != want || s.Address() != port.Addr().String() {
			t.Errorf("got %+v at %s, %v; want %+v at %v", got, s.Address(), err, want, port.Addr())
		}
	}
}

func TestSocketWithoutItsPortIsRefused(t *testing.T) {
	s, port := announce(t, About{})
	port.Close()
	if _, err := s.About(t.Context()); err == nil || !strings.Contains(err.Error(), "does not listen") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestOtherUsersGetOnlyHealth(t *testing.T) {
	handler := guard(func() About { return About{} }, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	stranger := context.WithValue(t.Context(), allowedKey{}, false)
	for path, want := range map[string]int{
		"/readyz": 200, "/healthz": 200, aboutPath: 200, "/v1/state": 403, "/": 403,
	} {
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, httptest.NewRequestWithContext(stranger, http.MethodGet, path, nil))
		if answer.Code != want {
			t.Errorf("%s: got %d, want %d", path, answer.Code, want)
		}
	}
}

func TestServerOnAllAddresses(t *testing.T) {
	s := Server{clients: []netip.AddrPort{netip.MustParseAddrPort("[::]:2181")}}
	for address, want := range map[string]bool{
		"127.0.0.1:2181": true, "127.0.0.1:2182": false, "192.0.2.99:2181": false,
	} {
		if got := s.Serves(netip.MustParseAddrPort(address)); got != want {
			t.Errorf("serves %s: got %v, want %v", address, got, want)
		}
	}
	if got, want := s.Address(), "127.0.0.1:2181"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestServerWhoseNameIsTakenIsFound(t *testing.T) {
	_, port := announce(t, About{DataDir: "/first"})
	l, err := Listen([]net.Addr{port.Addr()})
	if err != nil {
		t.Fatalf("Listen = %v; want another name", err)
	}
	defer l.Close()
	found := slices.DeleteFunc(All(), func(s Server) bool { return s.Address() != port.Addr().String() })
	if len(found) != 2 {
		t.Errorf("got %v; want two sockets for %v", found, port.Addr())
	}
}
