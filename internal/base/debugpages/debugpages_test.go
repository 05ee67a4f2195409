package debugpages

import (
	"fmt"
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
	if !Remove(mux, "/debug/vars") || Remove(mux, "/debug/absent") {
		t.Fatal("Remove() is wrong about which pages exist; want true only for /debug/vars")
	}
	handle(mux, "/", "/files/later", "/debug/vars")
	for url, want := range map[string]string{
		"/debug/mine": "/debug/mine", "/items/7": "POST /items/{id}7", "/files/a/b": "/files/", "/": "/{$}",
		"http://other.example/x": "other.example/", "/files/later": "/files/later", "/anything": "/",
		"/debug/vars": "/debug/vars",
	} {
		w := httptest.NewRecorder()
		if mux.ServeHTTP(w, httptest.NewRequest(http.MethodPost, url, nil)); w.Body.String() != want {
			t.Errorf("POST %s = %q; want %q", url, w.Body, want)
		}
	}
}

func TestWiderPatternsDoNotLeadToARemovedPage(t *testing.T) {
	mux := http.NewServeMux()
	handle(mux, "GET /debug/vars", "/")
	Remove(mux, "/debug/vars")
	w := httptest.NewRecorder()
	if mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/debug/vars", nil)); w.Code != http.StatusNotFound {
		t.Errorf("GET /debug/vars = %d, %s; want 404", w.Code, w.Body)
	}
}
