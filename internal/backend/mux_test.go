package backend_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestDefaultMuxHasNoDebugPages(t *testing.T) {
	for _, page := range []string{
		"pprof/", "pprof/cmdline", "pprof/heap", "pprof/symbol", "pprof/profile", "pprof/trace", "vars", "requests",
		"events",
	} {
		request := httptest.NewRequest(http.MethodGet, "/debug/"+page, nil)
		if _, pattern := http.DefaultServeMux.Handler(request); pattern != "" {
			t.Errorf("/debug/%s matches the pattern %s; want none", page, pattern)
		}
	}
}
