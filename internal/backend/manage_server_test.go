package backend

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// TestHandle: what a program has to tell is told over the socket, to whoever may open
// the directory.
func TestHandle(t *testing.T) {
	dir := t.TempDir()
	if _, err := Manage(dir).Read(t.Context(), "/told"); !errors.Is(err, ErrNotRunning) {
		t.Errorf("nobody is there: %v", err)
	}
	b, err := Embedded(t.Context(), EmbeddedConfig{Dir: dir, UnsafeNoSync: true, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	if _, err := Manage(dir).Read(t.Context(), "/told"); err == nil || !strings.Contains(err.Error(), "still starting") {
		t.Errorf("before it is handled: %v", err)
	}
	b.Handle("/told", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("how") == "not" {
			w.WriteHeader(http.StatusConflict)
			_, _ = io.WriteString(w, `{"error": "no"}`) // whoever asked may be gone
			return
		}
		_, _ = io.WriteString(w, "so it is")
	}))
	body, err := Manage(dir).Read(t.Context(), "/told")
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if text, err := io.ReadAll(body); err != nil || string(text) != "so it is" {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := Manage(dir).Read(t.Context(), "/told?how=not"); err == nil || err.Error() != "no" {
		t.Errorf("a refusal: %v", err)
	}
	(&Backend{}).Handle("/told", http.NotFoundHandler()) // an external etcd has no such place
}
