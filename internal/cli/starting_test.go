package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func answerStarting(w http.ResponseWriter, reason string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, `{"status": 503, "starting": true, "detail": "starting: `+reason+`"}`)
}

// TestSaysWhyNothingIsServed checks that the error says what a server is waiting for if it does not start in time.
func TestSaysWhyNothingIsServed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		answerStarting(w, "it has a reason")
	}))
	defer server.Close()
	_, _, err := run(t, nil, "status", "--admin", server.URL, "--timeout", "300ms")
	if err == nil || !strings.Contains(err.Error(), "starting: it has a reason") {
		t.Errorf("%v", err)
	}
}

// TestWaitsForAStart checks that a request to a starting server is repeated until the server is ready.
func TestWaitsForAStart(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked < 3 {
			answerStarting(w, "opening the database")
			return
		}
		_, _ = io.WriteString(w, "here")
	}))
	defer server.Close()
	a := &apiClient{base: server.URL, client: server.Client(), patience: time.Minute}
	if body, err := a.get(t.Context(), "/state", nil); string(body) != "here" || err != nil || asked != 3 {
		t.Errorf("%q, %v, asked %d times", body, err, asked)
	}
}
