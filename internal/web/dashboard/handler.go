package dashboard

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/regions"
)

// Options of a dashboard. The zero value serves.
type Options struct {
	Log zerolog.Logger
	// Now is the clock, time.Now if nil; of a moment of the past it is the Lookout's.
	Now func() time.Time
	// Remembers says that whoever serves the dashboard answers what has at=TIME in its address with how
	// it was then.
	Remembers bool
	// Load tells what there was to do since a time, the oldest first; nil: nobody knows.
	Load func(since time.Time) []sourceapi.Load
	// Down returns when this server did not run since a time. It may be nil.
	Down func(since time.Time) []incident.Absence
	// Oldest tells the earliest moment that can be shown; nil or the zero time: nobody knows.
	Oldest func() time.Time
	// Recent returns the present as the history has it, for the same readers as the handler's Lookout. The caller calls
	// end when it has read what it needs. Recent is nil without a history.
	Recent func(ctx context.Context) (l *monitor.Monitor, end func(), err error)
}

// maxStreams bounds the pages that are kept up to date at once. Those above it
// work too, by reloading.
const maxStreams = 128

// board is one dashboard.
type board struct {
	l       *monitor.Monitor
	log     zerolog.Logger
	now     func() time.Time
	answers responseCache
	grids   grids
	streams chan struct{} // one element a stream
	turn    chan struct{} // capacity 1; see awaitTurn
	atlas   *regions.Pool // nil: no look-ups
	// remembers is Options.Remembers.
	remembers bool
	load      func(since time.Time) []sourceapi.Load
	down      func(since time.Time) []incident.Absence
	oldest    func() time.Time
	recent    func(context.Context) (*monitor.Monitor, func(), error)
}

// Handler serves the dashboard of l.Public(), which hides what ACLs protect. Behind a login, pass l.Unrestricted().
//
//	GET /                    the overview
//	GET /servers …           the other pages, each takes ?cluster=PARENT
//	GET /live?page=NAME      its changes, as server-sent events
//	GET /data?path=ZNODE     all the data of a znode
//	GET /assets/…            style, script and icon
func Handler(l *monitor.Monitor, o Options) http.Handler {
	l = l.Public()
	b := newBoard(l, o)
	mux := http.NewServeMux()
	for _, p := range pages {
		pattern := "GET /" + p.path
		if p.path == "" {
			pattern += "{$}"
		}
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { b.page(w, r, p, http.StatusOK) })
	}
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) {
		b.page(w, r, notFound, http.StatusNotFound)
	})
	mux.HandleFunc("GET /live", b.stream)
	mux.HandleFunc("GET /data", b.data)
	mux.HandleFunc("GET /assets/{name}", serveAsset)
	return guarded(mux)
}

func newBoard(l *monitor.Monitor, o Options) *board {
	b := &board{l: l, log: o.Log, now: o.Now, atlas: l.Locators(), remembers: o.Remembers, load: o.Load, down: o.Down}
	b.oldest, b.streams, b.turn = o.Oldest, make(chan struct{}, maxStreams), make(chan struct{}, 1)
	b.recent = o.Recent
	switch {
	case l.IsPast():
		b.now = l.Now
	case b.now == nil:
		b.now = time.Now
	}
	return b
}

// policy lets a page use what comes from its own origin, and no inline script or
// style, so that text which should break out of a page's escaping could do nothing.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// guarded sets the headers that every answer has.
func guarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		next.ServeHTTP(w, r)
	})
}

// page answers with a page.
func (b *board) page(w http.ResponseWriter, r *http.Request, p *page, status int) {
	query := r.URL.Query()
	refused, is := refusalOf(r)
	if is {
		status = refused.status
		query.Del("at")
	}
	complete := query.Has(completeParameter)
	query.Del(completeParameter)
	v := b.view(r.Context(), p, query)
	v.complete = complete
	switch v.refused = refused; {
	case p.path == "timeline" && (is || v.Snapshot == nil && v.IsPast()):
		v.Page = emptyTimeline
	case is:
		v.Page = noMoment
	}
	if v.missesTable() {
		v.Page, status = noTable, http.StatusNotFound
	}
	var out bytes.Buffer
	if err := v.render(&out); err != nil {
		b.log.Error().Err(err).Str("page", p.path).Msg("a page could not be rendered")
		http.Error(w, "the page could not be rendered: "+err.Error(), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Length", strconv.Itoa(out.Len()))
	w.WriteHeader(status)
	_, _ = w.Write(out.Bytes()) // the reader may be gone
}
