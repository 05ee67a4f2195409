package admin

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"time"
)

// This file answers the health and readiness checks, and the four-letter words of a server that is still starting.

// check is one condition that a server must meet to serve.
type check struct {
	name string
	ok   bool
	// note describes the problem, or the healthy state.
	note string
}

// Await adds a condition for readiness: the server is not ready while condition returns an error, even if it serves.
func (w *Words) Await(condition func() error) { w.awaited.Store(&condition) }

// Health reports whether clients are served normally, and returns one line of explanation. It takes no lock, so it
// answers even if the rest of the server hangs.
func (w *Words) Health() (ready bool, verdict string) {
	serving, storageErr := w.source.Serving(), w.source.Trouble()
	awaited := w.source.Aside()
	if condition := w.awaited.Load(); condition != nil && serving == nil && awaited == nil {
		awaited = (*condition)()
	}
	switch {
	case storageErr != nil:
		verdict = "not taking writes: " + storageErr.Error()
	case serving != nil && w.source.ReadOnly():
		verdict = "serving only read-only clients: " + serving.Error()
	case serving != nil:
		verdict = "not serving: " + serving.Error()
	case awaited != nil:
		verdict = "serving, but not ready: " + awaited.Error()
	}
	warnings := w.warnings()
	switch {
	case verdict != "" && warnings != "":
		return false, verdict + "; " + warnings
	case verdict != "":
		return false, verdict
	case warnings != "":
		return true, "serving, but " + warnings
	}
	return true, "ok"
}

// StorageProblem returns why the store refuses writes, or else how its data is damaged, or nil.
func (w *Words) StorageProblem() error { return cmp.Or(w.source.Trouble(), w.source.Damage()) }

// warnings returns all problems in one line, except for the one that keeps the server from serving.
func (w *Words) warnings() string {
	var all []string
	if damage := w.source.Damage(); damage != nil && !errors.Is(w.source.Serving(), damage) {
		all = append(all, damage.Error())
	}
	for _, err := range w.source.Warnings() {
		all = append(all, err.Error())
	}
	return strings.Join(all, "; ")
}

// checks returns the conditions on which Health bases its verdict.
func (w *Words) checks() []check {
	serving, storageErr, warnings, f := w.source.Serving(), w.source.Trouble(), w.warnings(), w.source.Figures()
	note := func(err error, okNote string) string {
		if err != nil {
			return err.Error()
		}
		return okNote
	}
	clients := cmp.Or(serving, w.source.Aside())
	checks := []check{
		{"clients", clients == nil, note(clients, "all are served")},
		{"storage", storageErr == nil, note(storageErr, "no trouble is known")},
		{"store", serving == nil, "answered " + f.Silence.Round(time.Millisecond).String() + " ago"},
		{"replica", serving == nil, "took " + f.Lag.String() + " to show what the store had"},
	}
	if warnings != "" {
		checks = append(checks, check{"disk", false, warnings})
	}
	return checks
}

// serveHealth answers /healthz and /readyz. status is the HTTP status for a server that is not ready.
func (w *Words) serveHealth(rw http.ResponseWriter, r *http.Request, status int) {
	ready, verdict := w.Health()
	if ready {
		status = http.StatusOK
	}
	if _, verbose := r.URL.Query()["verbose"]; !verbose {
		text(rw, status, verdict+"\n")
		return
	}
	all := list{}
	for _, c := range w.checks() {
		all = append(all, object{{"name", c.name}, {"ok", c.ok}, {"note", c.note}})
	}
	answer(rw, status, object{
		{"status", verdict}, {"mode", w.mode()}, {"version", w.source.Settings().Version}, {"checks", all},
	})
}

// StartingWords returns the four-letter words of a server that has no tree yet. It answers like a server without a
// majority. The handler serves the paths below /commands.
func StartingWords(version string, whitelist []string) (*Words, http.Handler) {
	w := NewWords(startingSource{version: version}, whitelist)
	return w, http.HandlerFunc(w.serveCommands)
}

// startingSource is the Source of a server that has no tree yet. It implements only the methods that Words calls while
// a server is not serving.
type startingSource struct {
	Source
	version string
}

var errStarting = errors.New("the server is starting")

// Serving implements Source.
func (startingSource) Serving() error { return errStarting }

// ReadOnly implements Source.
func (startingSource) ReadOnly() bool { return false }

// Figures implements Source.
func (startingSource) Figures() Figures { return Figures{} }

// Settings implements Source.
func (w startingSource) Settings() Settings { return Settings{Version: w.version} }
