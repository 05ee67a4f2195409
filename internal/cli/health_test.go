package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestHealthReportsWhyAServerIsNotReady(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte("the database is full\n"))
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write([]byte("ok\n"))
	}))
	defer server.Close()
	if _, err := health(t.Context(), http.DefaultTransport, server.URL, "/readyz"); err == nil || !strings.Contains(err.Error(), "503: the database is full") {
		t.Errorf("not ready: %v", err)
	}
	if _, err := health(t.Context(), http.DefaultTransport, server.URL+"/v1/", "/readyz"); err == nil {
		t.Error("with /v1/ in the URL, got no error; want the answer of /readyz")
	}
	if response, err := health(t.Context(), http.DefaultTransport, server.URL, "/healthz"); err != nil ||
		response != "ok" {
		t.Errorf("alive: %q, %v", response, err)
	}
}

// TestHealthAsksItsServer checks that health finds the server from its environment, as in a container.
func TestHealthAsksItsServer(t *testing.T) {
	for _, test := range []struct{ admin, listen, want string }{
		{"", "", ""},
		{"", "127.0.0.1:9090", "http://127.0.0.1:9090"},
		{"", ":9090", "http://127.0.0.1:9090"},
		{"", "0.0.0.0:9090", "http://127.0.0.1:9090"},
		{"", "[::]:9090", "http://[::1]:9090"},
		{"", "[::1]:9090", "http://[::1]:9090"},
		{"10.0.0.1:8080", ":9090", "10.0.0.1:8080"},
	} {
		variables := map[string]string{"HQUORUM_ADMIN": test.admin, "HQUORUM_ADMIN_LISTEN": test.listen}
		got := adminFromEnv(func(name string) (string, bool) { return variables[name], variables[name] != "" })
		if got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

func TestHealthRecognisesAnotherProgram(t *testing.T) {
	for _, c := range []struct {
		status        int
		body, caching string
		foreign       bool
	}{
		{http.StatusNotFound, "<html><body>Not found</body></html>", "", true},
		{http.StatusOK, "<html><body>Ambari</body></html>", "no-store", true},
		{http.StatusNotFound, "404 page not found", "", true},
		{http.StatusOK, "mytable", "", true},
		{http.StatusOK, "serving, but the disk is slow", "no-store", false},
		{http.StatusOK, "starting: loading the data", "no-store", false},
		{http.StatusForbidden, "refused: this server is not called zk1", "", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Cache-Control", c.caching)
			w.WriteHeader(c.status)
			_, _ = w.Write([]byte(c.body))
		}))
		response, err := health(t.Context(), http.DefaultTransport, server.URL, "/healthz")
		server.Close()
		if err != nil {
			response = err.Error()
		}
		if strings.Contains(response, "another program") != c.foreign ||
			strings.Contains(response, c.body) == c.foreign {
			t.Errorf("for %d %q: got %q; want it to blame another program: %t", c.status, c.body, response, c.foreign)
		}
	}
}
