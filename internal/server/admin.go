package server

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/internal/web"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// This file serves the admin HTTP port: health checks, metrics, the dashboard and the API. The port opens before the
// data is loaded, and its handler is replaced once the server is ready.

// addAdmin adds the routes for health, commands and metrics to mux. It adds Go's profiles only if profiles is true,
// because they expose memory contents and cost CPU time.
func addAdmin(mux *http.ServeMux, handler http.Handler, profiles bool) {
	for _, path := range []string{"/healthz", "/readyz", "/commands", "/commands/", "GET /metrics"} {
		mux.Handle(path, handler)
	}
	if !profiles {
		return
	}
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

// adminRoutes returns the server's handler, except that /metrics serves the given metrics.
func adminRoutes(server http.Handler, metrics prometheus.Gatherer) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", server)
	mux.Handle("GET /metrics", admin.MetricsHandler(metrics))
	return mux
}

// adminPort serves --admin-listen and the socket for local commands for the whole life of the process. Its handler
// can be swapped, so no request is lost when the server finishes starting.
type adminPort struct {
	config  config.Options
	log     zerolog.Logger
	ended   chan error                  // receives the reason why the first listener stopped
	address atomic.Pointer[net.TCPAddr] // of --admin-listen; nil while that port is not open

	changing sync.RWMutex // guards handler; write-locked between pause and resume
	handler  http.Handler

	mu      sync.Mutex // guards servers and closed
	servers []*http.Server
	closed  bool
}

func newAdminPort(o config.Options, first http.Handler, log zerolog.Logger) *adminPort {
	return &adminPort{config: o, log: log, ended: make(chan error, 1), handler: first}
}

// serve runs server on l until close is called. The handler of server must pass its requests on to p.
func (p *adminPort) serve(server *http.Server, l net.Listener) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		l.Close()
		return
	}
	p.servers = append(p.servers, server)
	go func() { p.end(server.Serve(l)) }()
}

func (p *adminPort) end(why error) {
	if errors.Is(why, http.ErrServerClosed) {
		why = nil
	}
	select {
	case p.ended <- why:
	default:
	}
}

// AdminHosts returns the host names that the listener l accepts: hosts, and the host in address. It returns nil if l
// accepts any name.
func AdminHosts(hosts []string, address string, l net.Listener) []string {
	if len(hosts) == 0 && !l.Addr().(*net.TCPAddr).IP.IsLoopback() {
		return nil // any name is accepted
	}
	own, _, _ := net.SplitHostPort(address) // Listen has validated it
	return append(slices.Clone(hosts), strings.TrimSuffix(own, "."))
}

// ServeHTTP implements http.Handler.
func (p *adminPort) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.changing.RLock()
	handler := p.handler
	p.changing.RUnlock()
	handler.ServeHTTP(w, r)
}

// pause holds new requests back until resume is called.
func (p *adminPort) pause() { p.changing.Lock() }

// resume installs h, which also answers the requests that have waited since pause.
func (p *adminPort) resume(h http.Handler) {
	p.handler = h
	p.changing.Unlock()
}

func (p *adminPort) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, server := range p.servers {
		server.Close()
	}
	p.end(nil)
}

// open serves --admin-listen on l. If l is nil because another program has that port, open keeps trying in the
// background until the port is free or closers are closed.
func (p *adminPort) open(ctx context.Context, l net.Listener, closers *closers) {
	take := func(l net.Listener) {
		hosts := AdminHosts(p.config.AdminHosts, p.config.AdminAddress(), l)
		var handler http.Handler = p
		if p.config.AdminShowProtected {
			handler = web.Trusted(handler)
		}
		p.serve(web.NewHTTPServer(ctx, handler, l, hosts), l)
		p.address.Store(l.Addr().(*net.TCPAddr))
	}
	if l != nil {
		take(l)
	}
	if p.problem() == "" {
		return
	}
	p.log.Error().Msg(p.problem() +
		": starting without the dashboard, metrics and health checks, until it is free")
	waits, cancel := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	closers.add(func() { cancel(); waiting.Wait() })
	waiting.Go(func() {
		for timeouts.Sleep(waits, time.Second) == nil {
			if l, err := net.Listen("tcp", p.config.AdminAddress()); err == nil {
				take(l)
				p.logAddress()
				return
			}
		}
	})
}

// problem returns why the admin port is not open although it should be, or "".
func (p *adminPort) problem() string {
	if p.config.AdminListen == "" || p.address.Load() != nil {
		return ""
	}
	return portCause(inUseError("--admin-listen " + p.config.AdminAddress()))
}

func (p *adminPort) logAddress() {
	if p.config.AdminListen == "" {
		p.log.Info().Msg("the dashboard and metrics are off: enable them with --admin-listen 127.0.0.1:8080")
	} else if at := p.address.Load(); at != nil {
		p.log.Info().Stringer("address", at).Str("dashboard", p.url()).Msg("serving admin HTTP")
	}
}

// url returns the URL at which this machine reaches the admin port, or "" if there is none.
func (p *adminPort) url() string {
	at := p.address.Load()
	if at == nil {
		return ""
	}
	return "http://" + local.Reachable(at.AddrPort())
}

// processStart is the start time of this process.
var processStart = time.Now()

// serveAdmin makes the admin port serve health, metrics, and the monitor's view of the quorum.
func (p *process) serveAdmin(ctx context.Context, group *errgroup.Group, mon *monitor.Monitor, members memberMetrics) {
	files := replay.Options{Dir: historyDir(p.Config), Roots: p.Config.ZnodeParents, Kind: "hquorum", Log: p.Log}
	files.Corrected, files.KeepDepartures = shimsource.Corrector(p.server.Server), p.Config.KeepDepartures
	networks, _ := p.Config.Networks() // validated at the start
	checks := web.Checks{
		On: p.Config.HBaseChecks, Counters: p.Config.HBaseCounters, Networks: networks, Server: p.server.Server,
	}
	site := web.New(ctx, web.Options{
		Monitor: mon,
		HBase:   p.HBase,
		Named:   p.Config.ZnodeParents,
		Checks:  checks,
		Past:    files,
		NoPast:  "this hquorum keeps no history: set --keep-history",
		Began:   processStart,
		Log:     p.Log,
	})
	p.closers.add(site.Close)
	b := p.server.Backend
	addAdmin(site.Present, web.ByAudience(mon, func(view *monitor.Monitor, trusted bool) http.Handler {
		words := p.server.Words()
		if !trusted {
			words = words.Public()
		}
		metrics := gatherer(admin.Collector(words), b, b.Kind, b.Version, b.Embedded)
		observed := prometheus.NewRegistry()
		observed.MustRegister(members, web.Supervised(p.observers, web.Metrics(view), web.QuorumMetrics(view)))
		return adminRoutes(admin.Handler(words), prometheus.Gatherers{metrics, observed})
	}), p.Config.Pprof)
	p.admin.resume(site)
	p.admin.logAddress()
	group.Go(func() error {
		_ = mon.Run(ctx) // it returns only ctx's error
		return nil
	})
	group.Go(func() error { return <-p.admin.ended })
}
