package api

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// Short names for what all tests use.
var (
	start, errGone, errSilent = apitest.Start, apitest.ErrGone, apitest.ErrSilent
	active, backup            = apitest.Active, apitest.Backup
	rs1, rs2, dead            = apitest.RS1, apitest.RS2, apitest.Dead
	about, server             = apitest.About, apitest.Server
	newQuorum, furnished      = apitest.NewQuorum, apitest.SampleQuorum
	watched, reach, ask       = apitest.Monitor, apitest.Await, apitest.Ask
)

// told knows a quorum without following it: nothing happens but what the test does.
func told(q *sourcetest.Quorum, parents ...string) *monitor.Monitor {
	l := monitor.New(monitor.Options{Quorum: q, Parents: parents, Events: 64})
	q.Tell(l.Model())
	return l
}

// read asks h and reads the answer, which must be 200.
func read[A any](t testing.TB, h http.Handler, target string) A {
	t.Helper()
	var a A
	w := ask(h, target)
	if w.Code != http.StatusOK {
		t.Fatalf("%s: %d %s", target, w.Code, w.Body)
	}
	if err := json.Unmarshal(w.Body.Bytes(), &a); err != nil {
		t.Fatalf("%s: %v", target, err)
	}
	return a
}
