package server

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// TestHealthReportsAStorageProblem checks that the health endpoint reports a database problem even while the server
// itself is healthy.
func TestHealthReportsAStorageProblem(t *testing.T) {
	store := memstore.New()
	defer store.Close()
	var trouble error
	server, err := zkserver.New(t.Context(), zkserver.Config{
		Log: zerolog.Nop(), StorageProblem: func() error { return trouble },
	}, store)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	mux := http.NewServeMux()
	metrics := gatherer(server.Collector(), nowhere{}, backend.KindEtcd, "3.6.0", false)
	addAdmin(mux, adminRoutes(server.Admin(), metrics), false)
	ask := func(path string) (int, string) {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w.Code, w.Body.String()
	}
	for _, path := range []string{"/healthz", "/readyz"} {
		if code, body := ask(path); code != http.StatusOK || body != "ok\n" {
			t.Errorf("%s: %d %q", path, code, body)
		}
	}
	trouble = errors.New("the database is full")
	for path, want := range map[string]int{"/healthz": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
		if code, body := ask(path); code != want || !strings.Contains(body, "the database is full") {
			t.Errorf("%s: %d %q", path, code, body)
		}
	}
	if code, _ := ask("/metrics"); code != http.StatusOK {
		t.Errorf("/metrics: %d", code)
	}
}

func TestHealthReportsAMissingPort(t *testing.T) {
	store, p := memstore.New(), &ports{}
	defer store.Close()
	server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop(), PortProblem: p.missing}, store)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	mux := http.NewServeMux()
	metrics := gatherer(server.Collector(), nowhere{}, backend.KindEtcd, "3.6.0", false)
	addAdmin(mux, adminRoutes(server.Admin(), metrics), false)
	expect := func(path string, code int, want string) {
		t.Helper()
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Code != code || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: got %d %q; want %d and %q", path, w.Code, w.Body, code, want)
		}
	}
	p.problem.Store(new(errors.New("--listen :2181 is in use")))
	expect("/readyz", http.StatusServiceUnavailable, "not serving: no client port: --listen :2181 is in use")
	expect("/healthz", http.StatusOK, "no client port")
	expect("/metrics", http.StatusOK, "hquorum_serving 0")
	p.problem.Store(nil)
	expect("/readyz", http.StatusOK, "ok")
}
