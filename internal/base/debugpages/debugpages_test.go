package debugpages

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func handle(mux *http.ServeMux, patterns ...string) {
	for _, pattern := range patterns {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, r.Pattern, r.PathValue("id"))
		})
	}
}

func TestOtherHandlersStay(t *testing.T) {
	mux := http.NewServeMux()
	handle(mux, "GET /debug/vars", "/debug/mine", "POST /items/{id}", "/files/", "other.example/", "/{$}")
	if !Confine(mux, "/debug/vars") || Confine(mux, "/debug/absent") {
		t.Fatal("Confine() is wrong about which pages exist; want true only for /debug/vars")
	}
	handle(mux, "/", "/files/later")
	for url, want := range map[string]string{
		"/debug/mine": "/debug/mine", "/items/7": "POST /items/{id}7", "/files/a/b": "/files/", "/": "/{$}",
		"http://other.example/x": "other.example/", "/files/later": "/files/later", "/anything": "/",
	} {
		w := httptest.NewRecorder()
		if mux.ServeHTTP(w, httptest.NewRequest(http.MethodPost, url, nil)); w.Body.String() != want {
			t.Errorf("POST %s = %q; want %q", url, w.Body, want)
		}
	}
}

func TestOnlyThisMachine(t *testing.T) {
	mux := http.NewServeMux()
	handle(mux, "GET /debug/vars")
	Confine(mux, "/debug/vars")
	here := &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 9000}
	for _, c := range []struct {
		from, header string
		to           net.Addr
		want         int
	}{
		{"127.0.0.1:5", "", here, http.StatusOK},
		{"[::1]:5", "", nil, http.StatusOK},
		{"192.0.2.1:5", "", here, http.StatusOK},
		{"@", "", &net.UnixAddr{}, http.StatusOK},
		{"192.0.2.2:5", "", here, http.StatusForbidden},
		{"", "", here, http.StatusForbidden},
		{"127.0.0.1:5", "X-Forwarded-For", here, http.StatusForbidden},
		{"@", "X-Real-IP", &net.UnixAddr{}, http.StatusForbidden},
	} {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, c.to)
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/debug/vars", nil)
		if r.RemoteAddr = c.from; c.header != "" {
			r.Header.Set(c.header, "192.0.2.2")
		}
		if mux.ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("GET from %q with the header %q = %d; want %d", c.from, c.header, w.Code, c.want)
		}
	}
}
