package browser

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPage lets page.mjs walk through the dashboard of a quorum that plays HBase's
// part. Each line that the script prints is a check.
func TestPage(t *testing.T) {
	suite.In(t, suite.Alone)
	stage := NewStage(zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.WarnLevel))
	var cut atomic.Bool // the page's server is lost
	page := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cut.Load() {
			if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
				c.Close()
			}
			return
		}
		stage.Page.ServeHTTP(w, r)
	}))
	page.Start()
	mux := http.NewServeMux()
	mux.Handle("/", stage.Cues)
	mux.HandleFunc("POST /cut", func(http.ResponseWriter, *http.Request) {
		cut.Store(true)
		page.CloseClientConnections()
	})
	mux.HandleFunc("POST /mend", func(http.ResponseWriter, *http.Request) { cut.Store(false) })
	director := httptest.NewServer(mux)
	defer func() {
		page.CloseClientConnections()
		page.Close()
		director.Close()
		stage.Close()
	}()

	runChecks(t, "page.mjs", 20, "PAGE="+page.URL, "CUES="+director.URL)
}

func TestTypesOfScripts(t *testing.T) {
	suite.In(t, suite.Views)
	runChecks(t, "types.mjs", 1)
}

// runChecks runs a script that prints a line for each of its checks, and must make at least so many.
func runChecks(t *testing.T, name string, least int, env ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	checks := 0
	script := Script{Name: name, Env: env, Progress: logTo(t)}
	script.Line = func(line string) {
		verdict, rest, _ := strings.Cut(line, " ")
		name, problem, _ := strings.Cut(rest, ": ")
		switch verdict {
		case "ok":
			checks++
			t.Log(line)
		case "not-ok":
			checks++
			t.Errorf("%s: %s", name, strings.ReplaceAll(problem, "\\n", "\n"))
		default:
			t.Log(line)
		}
	}
	if err := script.Run(ctx); err != nil {
		t.Error(err)
	}
	if checks < least {
		t.Errorf("only %d checks were made", checks)
	}
}

func logTo(t *testing.T) peer.Progress { return func(line string) { t.Log(line) } }
