package web

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/web/dashboard"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	front "github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file assembles a Site from the dashboard, the API, the views of the past and the background checks of HBase's
// servers.

// Watch returns a monitor with the options o for a server in this process. Its findings become part of the history h,
// if that has a directory.
func Watch(server *zkserver.Server, h zkserver.History, o monitor.Options) (*monitor.Monitor, error) {
	source, err := shimsource.New(server, o.Parents...)
	if err != nil {
		return nil, err
	}
	log := o.Log.With().Str("part", "lookout").Logger()
	quorum := loggedSource{Source: source}
	if h.Dir != "" {
		quorum.findings = incident.NewFindingLog(incident.LogOptions{
			Dir: h.Dir, Age: h.Age, Size: history.FindingsSize(h.Size), Log: log,
		})
	}
	o.Quorum, o.Log = quorum, log
	return monitor.New(o), nil
}

// Instance returns a monitor.Options.Instance for the process on this machine that has these names or addresses.
func Instance(names ...string) string {
	host, _ := os.Hostname() // the names may be enough
	return host + " " + strings.Join(names, " ")
}

// loggedSource is the monitor's source for a server in this process, together with the log of its doctor's findings.
type loggedSource struct {
	*shimsource.Source
	findings *incident.FindingLog
}

var _ incident.LogHolder = loggedSource{}

// FindingLog implements incident.LogHolder.
func (r loggedSource) FindingLog() *incident.FindingLog { return r.findings }

// Options configures a Site.
type Options struct {
	// Monitor provides the quorum's current or last known state.
	Monitor *monitor.Monitor
	// HBase configures the calls to HBase's servers.
	HBase hbaserpc.Options
	// Named are the parents of the clusters that the operator has named. See hbaseclient.Trust.
	Named  []string
	Checks Checks
	// Past names the files from which earlier moments are read. Its At is ignored. If its Dir is empty, requests for
	// the past get the error message NoPast.
	Past   replay.Options
	NoPast string
	// Began is the start time of the server that writes the history in Past, or zero if there is no such server. If
	// it is set, the Monitor receives what the history knows about the time before.
	Began time.Time
	// ShowProtected makes Serve treat every request as Trusted.
	ShowProtected bool
	Log           zerolog.Logger
}

// Site is the HTTP handler for a quorum's dashboard and API.
type Site struct {
	http.Handler
	// Present serves the present. The caller may add routes to it before the first request.
	Present *http.ServeMux
	lookups *regions.Pool // nil if Monitor shows the past, which HBase's servers do not know
	past    *pastViews    // nil without a history
	end     context.CancelFunc
	checks  supervisor.Group
}

// New returns a Site, which stops updating when ctx ends. The caller must close it.
func New(ctx context.Context, o Options) *Site {
	s := &Site{}
	ctx, s.end = context.WithCancel(ctx)
	parts := supervisor.Of(ctx, o.Log)
	start := func(name string, loop func(context.Context, Options)) {
		part := parts.Part(name) // at once: without a prober, the doctor reports that checks are off
		s.checks.Go(ctx, func() { part.Run(ctx, func(ctx context.Context) { loop(ctx, o) }) })
	}
	if !o.Monitor.IsPast() {
		s.lookups = o.hbaseOptions().AttachLocators(o.Monitor)
	}
	if o.Checks.Server != nil {
		s.checks.Go(ctx, func() { setPublicity(ctx, o) })
	}
	if o.Checks.On {
		start("prober", func(ctx context.Context, o Options) { o.hbaseOptions().Check(ctx, o.Monitor) })
		if o.Checks.Server != nil {
			start("aborts", explainExits)
		}
	}
	if o.Past.Dir == "" {
		s.Present = newHandler(ctx, o.Monitor, "", nil, o.Log)
		s.Handler = withoutPast(s.Present, o.NoPast)
		return s
	}
	s.past = newPastViews(ctx, o.Monitor, o.Past, o.Log)
	s.Present = newHandler(ctx, o.Monitor, o.Past.Dir, s.past, o.Log)
	if !o.Began.IsZero() {
		s.past.o.MaxBytes = maxPastBytes
		start("past", func(ctx context.Context, o Options) { s.past.recall(ctx, o.Began) })
	}
	s.Handler = s.past.handler(s.Present)
	return s
}

// Close stops the updates, the health checks and the lookups in HBase.
func (s *Site) Close() {
	s.end()
	s.checks.Wait()
	if s.past != nil {
		s.past.wait()
	}
	if s.lookups != nil {
		s.lookups.Close()
	}
}

// newHandler returns a handler for a monitor's view: the API under /v1, and the dashboard elsewhere. Its streams end
// with ctx. history is the history's directory, or "". views is nil if there is no history, or if l itself shows the
// past.
func newHandler(
	ctx context.Context, l *monitor.Monitor, history string, views *pastViews, log zerolog.Logger,
) *http.ServeMux {
	o := historyOptions(history)
	o.Log = log.With().Str("part", "dashboard").Logger()
	mux := ByAudience(l, func(view *monitor.Monitor, trusted bool) http.Handler {
		o := o
		if views != nil {
			o.Recent = views.recent(trusted)
		}
		mux := http.NewServeMux()
		mux.Handle("/v1/", api.Handler((*front.Lookout)(view), api.Options{Version: version.Number, Context: ctx}))
		mux.Handle("/", dashboard.Handler(view, o))
		return mux
	})
	supervised := http.NewServeMux()
	supervised.Handle("/", &supervisedPages{part: supervisor.Of(ctx, log).Part("pages"), model: l.Model(), next: mux})
	return supervised
}

// NewHTTPServer returns an HTTP server for handler on l, whose requests end with ctx. It checks the Host header only
// if hosts is not empty or l is on loopback, where a web page in a local browser could send requests on the user's
// behalf.
func NewHTTPServer(ctx context.Context, handler http.Handler, l net.Listener, hosts []string) *http.Server {
	if at, ok := l.Addr().(*net.TCPAddr); ok && !at.IP.IsLoopback() && len(hosts) == 0 {
		hosts = []string{"*"}
	}
	return &http.Server{
		Handler:           admin.Named(handler, hosts),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
	}
}

// Serve runs the monitor and serves a Site on l until ctx ends. See NewHTTPServer for hosts.
func Serve(ctx context.Context, l net.Listener, hosts []string, o Options) error {
	running, stop := context.WithCancel(supervisor.New(o.Log).Context(ctx))
	defer stop()
	site := New(running, o)
	defer site.Close()
	if !o.Monitor.IsPast() {
		site.Present.Handle("GET /metrics", ByAudience(o.Monitor, func(view *monitor.Monitor, _ bool) http.Handler {
			metrics := prometheus.NewRegistry()
			metrics.MustRegister(Supervised(supervisor.Of(running, o.Log), Metrics(view)))
			return admin.MetricsHandler(metrics)
		}))
	}
	if o.ShowProtected {
		site.Handler = Trusted(site.Handler)
	}
	server := NewHTTPServer(running, site, l, hosts)
	o.Log.Info().Stringer("address", l.Addr()).Msg("serving the dashboard")
	var looking supervisor.Group
	looking.Go(running, func() {
		_ = o.Monitor.Run(running) // it returns only the context's error
		server.Close()
	})
	err := server.Serve(l)
	stop()
	looking.Wait()
	if !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Checks configures the health checks that a Site runs against HBase's servers in the background.
type Checks struct {
	// On enables the checks.
	On bool
	// Counters is used as probe.Options.Counters.
	Counters bool
	// Networks lists the networks in which a server may be called even though its connection to the quorum comes from
	// another address.
	Networks []netip.Prefix
	// Server is the hquorum server in this process. It is nil if the Site shows another quorum.
	Server *zkserver.Server
}

// hbaseOptions returns how the Site calls HBase's servers.
func (o Options) hbaseOptions() monitor.HBaseOptions {
	c := o.Checks
	hbase := monitor.HBaseOptions{RPC: o.HBase, Named: o.Named, Counters: c.Counters, Networks: c.Networks, Log: o.Log}
	if c.Server != nil {
		hbase.Member = &monitor.ProbingMember{Notes: c.Server.Notes(), Origins: c.origins}
	}
	return hbase
}

func (c Checks) origins() map[hbasemodel.SessionID]string {
	all := map[hbasemodel.SessionID]string{}
	for id, address := range c.Server.Origins() {
		all[hbasemodel.SessionID(id)] = address
	}
	return all
}

// explainExits asks HBase's masters why region servers have exited, until ctx ends. It needs Checks.Server.
func explainExits(ctx context.Context, o Options) {
	l, server, hbase := o.Monitor, o.Checks.Server, o.hbaseOptions()
	probe.WatchAborts(ctx, probe.AbortOptions{
		Model: l.Model(),
		Record: func(ctx context.Context, exits []hbasemodel.Departure) error {
			var all []zkserver.Departure
			for _, d := range exits {
				all = append(all, zkserver.Departure{
					Session: znode.SessionID(d.Session), Since: d.Since,
					Exit: string(d.Exit), AbortReason: d.AbortReason,
				})
			}
			return server.RecordExits(ctx, all)
		},
		Ahead: func() (n int) {
			for id := range server.Notes().Peers("") {
				if id < server.Notes().ID() {
					n++
				}
			}
			return n
		},
		Origins:  func(ctx context.Context) map[hbasemodel.SessionID]netip.Addr { return hbase.Origins(ctx, l) },
		Networks: o.Checks.Networks,
		Resolve:  net.DefaultResolver.LookupNetIP,
		Credentials: func(parent string) hbaserpc.Options {
			return hbaseclient.Trust{Model: l.Model(), Named: o.Named}.Options(o.HBase, parent)
		},
		Log: o.Log.With().Str("part", "checks").Logger(),
	})
}
