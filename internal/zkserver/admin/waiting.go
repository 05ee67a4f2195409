package admin

import (
	"errors"
	"net/http"
)

// Waiting returns the words of a server that has no tree yet. They are those of a server without a majority. The
// handler answers below /commands.
func Waiting(version string, whitelist []string) (*Words, http.Handler) {
	w := NewWords(waiting{version: version}, whitelist)
	return w, http.HandlerFunc(w.serveCommands)
}

// waiting is the Source of a server that has no tree yet. Words calls no other method while a server is away.
type waiting struct {
	Source
	version string
}

var errWaiting = errors.New("the server is starting")

// Serving implements Source.
func (waiting) Serving() error { return errWaiting }

// ReadOnly implements Source.
func (waiting) ReadOnly() bool { return false }

// Figures implements Source.
func (waiting) Figures() Figures { return Figures{} }

// Settings implements Source.
func (w waiting) Settings() Settings { return Settings{Version: w.version} }
