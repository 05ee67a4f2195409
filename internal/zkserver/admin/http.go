package admin

import (
	"io"
	"net/http"
	"time"
)

const (
	// maxBody is how long a request's body may be; nothing here looks at one.
	maxBody = 4 << 10
	// writeTime is how long a client may take to read an answer.
	writeTime = 30 * time.Second
)

// Handler answers over HTTP what zkserver.Server.Admin says.
func Handler(w *Words) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(rw http.ResponseWriter, r *http.Request) { w.serveHealth(rw, r, http.StatusOK) })
	mux.HandleFunc("GET /readyz", func(rw http.ResponseWriter, r *http.Request) {
		w.serveHealth(rw, r, http.StatusServiceUnavailable)
	})
	mux.Handle("GET /metrics", MetricsHandler(runtimeGatherer(w)))
	mux.HandleFunc("/commands", w.serveCommands)
	mux.HandleFunc("/commands/", w.serveCommands)
	return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		// The recorder of a test knows no deadlines.
		_ = http.NewResponseController(rw).SetWriteDeadline(time.Now().Add(writeTime))
		r.Body = http.MaxBytesReader(rw, r.Body, maxBody)
		header := rw.Header()
		header.Set("Cache-Control", "no-store")
		header.Set("X-Content-Type-Options", "nosniff")
		mux.ServeHTTP(rw, r)
	})
}

func text(rw http.ResponseWriter, status int, body string) {
	rw.Header().Set("Content-Type", "text/plain; charset=utf-8")
	rw.WriteHeader(status)
	_, _ = io.WriteString(rw, body) // the client may be gone
}
