package server

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/pprof"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/internal/past"
	"github.com/hquorum/hquorum/internal/shim/admin"
	"github.com/hquorum/hquorum/internal/web"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/shim"
)

// addAdmin puts the server's health, commands and the metrics beside what mux has, and
// Go's profiles only if asked for: they show what is in memory, and taking one costs
// CPU.
func addAdmin(mux *http.ServeMux, server *shim.Server, metrics prometheus.Gatherer, profiles bool) {
	handler := server.Admin()
	for _, path := range []string{"/healthz", "/readyz", "/commands", "/commands/"} {
		mux.Handle(path, handler)
	}
	mux.Handle("GET /metrics", admin.MetricsHandler(metrics))
	if !profiles {
		return
	}
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

// adminPort answers at --admin-listen for as long as the process lives, by whichever handler it
// was given last. So nobody loses a question when the server begins to serve.
type adminPort struct {
	address net.Addr
	server  *http.Server
	ended   chan error // why it answers no more, once

	changing sync.RWMutex // held for writing while questions wait
	handler  http.Handler
}

func openAdminPort(ctx context.Context, l net.Listener, hosts []string, first http.Handler) *adminPort {
	p := &adminPort{address: l.Addr(), ended: make(chan error, 1), handler: first}
	p.server = web.NewHTTPServer(ctx, http.HandlerFunc(p.answer), l, hosts)
	go func() {
		err := p.server.Serve(l)
		if errors.Is(err, http.ErrServerClosed) {
			err = nil
		}
		p.ended <- err
	}()
	return p
}

func (p *adminPort) answer(w http.ResponseWriter, r *http.Request) {
	p.changing.RLock()
	handler := p.handler
	p.changing.RUnlock()
	handler.ServeHTTP(w, r)
}

// pause has requests wait until resume.
func (p *adminPort) pause() { p.changing.Lock() }

// resume has h answer from now on, including the requests that wait since pause.
func (p *adminPort) resume(h http.Handler) {
	p.handler = h
	p.changing.Unlock()
}

// close is for a nil adminPort, too.
func (p *adminPort) close() {
	if p != nil {
		p.server.Close()
	}
}

// began is when this process did.
var began = time.Now()

// serveAdmin has the admin port tell health, metrics and what seen sees of the quorum.
func (p *process) serveAdmin(ctx context.Context, group *errgroup.Group, seen *lookout.Lookout) {
	files := past.Options{Dir: historyDir(p.Config), Roots: p.Config.ZnodeParents, Kind: "hquorum", Log: p.Log}
	files.Corrected = shimsource.Corrector(p.server.Server)
	site := web.New(ctx, web.Options{
		Lookout: seen,
		HBase:   p.HBase,
		Past:    files,
		NoPast:  "this hquorum keeps no history: --keep-history says for how long, and --history-dir where, which an etcd of yours needs",
		Began:   began,
		Log:     p.Log,
	})
	p.whenClosed(site.Close)
	b := p.server.Backend
	metrics := gatherer(p.server.Server, b, b.Kind, b.Version, b.Embedded)
	addAdmin(site.Present, p.server.Server, metrics, p.Config.Pprof)
	p.admin.resume(site)
	p.Log.Info().Stringer("address", p.admin.address).Msg("serving admin HTTP")
	group.Go(func() error {
		_ = seen.Run(ctx) // its error is that ctx has ended
		return nil
	})
	group.Go(func() error { return <-p.admin.ended })
}
