package backend_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestDebugPagesStayOnThisMachine(t *testing.T) {
	status := func(from, page string) int {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/debug/"+page, nil)
		r.RemoteAddr = from
		http.DefaultServeMux.ServeHTTP(w, r)
		return w.Code
	}
	for _, page := range []string{
		"pprof/", "pprof/cmdline", "pprof/heap", "pprof/symbol", "pprof/profile?seconds=1", "pprof/trace?seconds=0.01",
		"vars", "requests", "events",
	} {
		if got := status("192.0.2.2:5", page); got != http.StatusForbidden {
			t.Errorf("another machine gets %d for %s; want 403", got, page)
		}
	}
	for _, page := range []string{"pprof/", "pprof/cmdline", "pprof/heap", "vars", "requests"} {
		if got := status("127.0.0.1:5", page); got != http.StatusOK {
			t.Errorf("this machine gets %d for %s; want 200", got, page)
		}
	}
}
