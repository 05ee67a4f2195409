package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSplitAdmins(t *testing.T) {
	for list, want := range map[string][]string{
		"a:8080":                              {"a:8080"},
		"a:8080, http://b:8080,":              {"a:8080", "http://b:8080"},
		"https://ann:x,y@a/hq":                {"https://ann:x,y@a/hq"},
		"https://ann:x@a/hq,https://ann:x@b/": {"https://ann:x@a/hq", "https://ann:x@b/"},
		"ann:x@a:1,ann:x@b:2":                 {"ann:x@a:1", "ann:x@b:2"},
		",":                                   {","},
	} {
		if got := splitAdmins(list); !slices.Equal(got, want) {
			t.Errorf("splitAdmins(%q) = %q; want %q", list, got, want)
		}
	}
}

// namedServers is a network whose servers behave as their names say.
type namedServers struct{}

func (namedServers) RoundTrip(r *http.Request) (*http.Response, error) {
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", "text/plain")
	response.Header().Set("Cache-Control", "no-store")
	switch strings.TrimRight(r.URL.Host, "12") {
	case "dead":
		return nil, http.ErrServerClosed
	case "hung":
		<-r.Context().Done()
		return nil, r.Context().Err()
	case "starting":
		response.WriteHeader(http.StatusServiceUnavailable)
	}
	_, err := response.WriteString("words")
	return response.Result(), err
}

func TestChooseAdmin(t *testing.T) {
	for list, want := range map[string]string{
		"ready1,ready2":       "ready1",
		"dead,ready":          "ready",
		"hung,starting,ready": "ready",
		"dead,hung,starting":  "starting", // it can say why the quorum does not serve
		"dead,hung1,hung2":    "hung1",    // all may only be slow
		"dead":                "dead",     // the command explains its own error
		"dead1,dead2":         "cannot connect to any of dead1, dead2: is hquorum running there, with --admin-listen?",
	} {
		synctest.Test(t, func(t *testing.T) {
			var got string
			if where, err := chooseAdmin(t.Context(), namedServers{}, list); err != nil {
				got = err.Error()
			} else {
				got = where.Host
			}
			if got != want {
				t.Errorf("chooseAdmin(%q) = %q; want %q", list, got, want)
			}
		})
	}
}

func TestHealthOfAll(t *testing.T) {
	got, err := healthOfAll(t.Context(), namedServers{}, []string{"ready1", "ready2"}, "/readyz")
	if want := "ready1: words\nready2: words"; got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	_, err = healthOfAll(t.Context(), namedServers{}, []string{"ready", "starting"}, "/readyz")
	if want := "starting: /readyz says 503"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v; want an error that begins with %q", err, want)
	}
}

func answerStarting(w http.ResponseWriter, reason string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, `{"status": 503, "starting": true, "detail": "starting: `+reason+`"}`)
}

func TestTimeoutReportsWhyTheServerIsStillStarting(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		answerStarting(w, "it has a reason")
	}))
	defer server.Close()
	_, _, err := run(t, nil, "status", "--admin", server.URL, "--timeout", "300ms")
	if err == nil || !strings.Contains(err.Error(), "starting: it has a reason") {
		t.Errorf("got %v; want the reason that the server gave", err)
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
	a := &apiClient{base: server.URL, client: server.Client(), requestTimeout: time.Minute}
	if body, err := a.get(t.Context(), "/state", nil); string(body) != "here" || err != nil || asked != 3 {
		t.Errorf("%q, %v, asked %d times", body, err, asked)
	}
}
