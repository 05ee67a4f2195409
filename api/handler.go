package api

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	front "github.com/hquorum/hquorum/lookout"
)

// Options of a Handler. The zero value will do.
type Options struct {
	// Version is the program's, for the description.
	Version string
	// Context ends the streams of events when it ends: it is the server's life. Nil
	// is for ever.
	Context context.Context
	// Streams bounds the streams of events at a time, 256 if it is 0. Those beyond
	// are answered 503.
	Streams int
}

// service is what the operations share.
type service struct {
	l       *monitor.Monitor
	life    context.Context
	streams chan struct{} // as full as there are streams
	atlas   *regions.Pool // nil: no look-ups
}

// Handler serves /v1 from a lookout. It has no login, and hides what ACLs protect. Behind a login of your own, pass
// from.Unrestricted(). From now on, the lookout checks HBase's servers.
func Handler(from *front.Lookout, o Options) http.Handler {
	l := (*monitor.Monitor)(from).Public()
	s := &service{l: l, life: o.Context, streams: make(chan struct{}, cmp.Or(max(o.Streams, 0), 256))}
	s.atlas = l.Locators()
	l.WantVerdict()
	if s.life == nil {
		s.life = context.Background()
	}
	mux := http.NewServeMux()
	api := humago.New(mux, config(o.Version))
	s.state(api)
	s.status(quorumAPI{api, l.IsPast()})
	s.clusters(api)
	s.views(api)
	s.quorumRoutes(quorumAPI{api, l.IsPast()})
	s.lookups(api)
	s.events(api)
	s.incident(api)
	s.zkdump(api)
	describe(api, mux)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		Refuse(w, http.StatusNotFound, "there is no "+r.URL.Path+"; /v1/openapi.json lists all routes")
	})
	return middleware(mux)
}

// get registers an operation that answers with JSON.
func get[I, A any](api huma.API, path, tag, summary string, answer func(context.Context, *I) (*A, error)) {
	huma.Register(api, operation(path, tag, summary), func(ctx context.Context, in *I) (*body[A], error) {
		a, err := answer(ctx, in)
		if err != nil {
			return nil, err
		}
		return &body[A]{a}, nil
	})
}

// body is an answer as huma wants it.
type body[A any] struct{ Body *A }
