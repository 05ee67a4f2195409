package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/server/peerstatus"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/store"
)

// This file connects the server to package peerstatus. It builds the status report that the other servers poll, and
// adds the requests by which they fill gaps in their histories and check each other's keytabs.

// historyPath is the endpoint at which a member asks another one for the changes that its history lacks.
const historyPath = "/history"

// startPeerStatus starts tracking the other members, and filling the gaps in this server's history from theirs.
func (p *process) startPeerStatus(
	ctx context.Context, group *errgroup.Group, back *wayBack,
) (*peerstatus.Collector, error) {
	own, err := shimsource.New(p.server.Server)
	if err != nil {
		return nil, err
	}
	o := peerstatus.Options{
		Server: p.server.Server, Backend: p.server.Backend, Keys: p.server.Store, Own: own,
		Name: p.name(), Report: p.reporter(), Move: p.progress.describe, Watchers: p.ownWatchers, Reports: p.reports,
		Routes: map[string]http.Handler{servedPath: orderHandler(back.servedHere), kerberosCheckPath: &p.logins},
	}
	if p.ports.relayMux != nil {
		o.Listener, o.Address = p.ports.relayMux.Relay, p.ports.relay.Address
		o.Members = relay.MembersOf(p.ports.relay.Listener)
	}
	dir := historyDir(p.Config)
	o.Loads = func(time.Time) ([]sourceapi.Load, error) { return nil, nil }
	o.Absences = func(time.Time) []incident.Absence { return nil }
	if dir != "" {
		o.Absences = func(since time.Time) []incident.Absence { return replay.Absences(dir, since) }
		o.Loads = func(since time.Time) ([]sourceapi.Load, error) { return replay.Loads(dir, since) }
		o.Routes[historyPath] = shareHistory(dir)
	}
	c := peerstatus.New(o)
	p.logins = logins{name: o.Name, sasl: p.credentials.kerberos, own: own, peers: c}
	back.members, back.askPeers = c.Membership, c.Each
	group.Go(func() error { c.Run(ctx); return nil })
	if dir != "" && o.Listener != nil {
		filler := history.Filler{Dir: dir, Began: processStart, Ask: askForHistory(c), Log: p.Log}
		group.Go(func() error { p.observers.Part("history").Run(ctx, filler.Run); return nil })
	}
	return c, nil
}

// ownWatchers is peerstatus.Options.Watchers.
func (p *process) ownWatchers(ctx context.Context, q sourceapi.WatchQuery) (sourceapi.WatchPage, error) {
	if mon := p.monitor.Load(); mon != nil {
		return mon.OwnWatchers(ctx, q)
	}
	return sourceapi.WatchPage{}, nil // it serves no client yet
}

// name returns this server's display name.
func (p *process) name() string { return cmp.Or(p.server.Backend.Name(), configuredName(p.Config)) }

// configuredName returns the name of a server that has no member name in an embedded etcd cluster.
func configuredName(o config.Options) string {
	if name := o.GivenName(); name != "" {
		return name
	}
	host, _ := os.Hostname() // on failure the name is just the port
	if o.Embedded() {
		return host
	}
	listen, port, _ := net.SplitHostPort(append(o.Listen, o.TLS.Listen...)[0])
	if listen != "" && !net.ParseIP(listen).IsUnspecified() {
		host = listen
	}
	return net.JoinHostPort(host, port)
}

// reporter returns a function that reports this server's state. That function is called often, so it never waits for
// a disk.
func (p *process) reporter() func() membership.Member {
	settings := p.Config.Shared()
	weaknesses := secretWeaknesses(p.Config)
	slow := newCachedValue(10*time.Second, func() (m membership.Member) {
		m.SecretProblem = weaknesses()
		if p.HBaseProblem != nil {
			if err := p.HBaseProblem(); err != nil {
				m.CredentialsProblem = "the doctor cannot log in to HBase: " + err.Error()
			}
		}
		for _, warning := range p.server.Backend.Warnings() {
			if errors.Is(warning, member.ErrWithdrawn) {
				m.ChecksumProblem = warning.Error()
			}
		}
		if p.Config.Embedded() {
			free, err := backend.Free(p.Config.DataDir) // a disk that fails is reported below
			m.DiskFree = free
			if err == nil && free == 0 { // DiskFree cannot express that, because 0 also means unknown
				m.DiskProblem, m.Condition.Causes = "the disk has no space left", membership.BadDisk|membership.DiskFull
			}
			ctx, cancel := context.WithTimeout(context.Background(), askTime)
			defer cancel()
			d := p.server.Backend.Databases(ctx)[0]
			m.Database = membership.Database{Size: d.Size, InUse: d.InUse, Quota: d.Quota}
		}
		m.CertificateEnds = p.server.Backend.CertificateEnds()
		files := p.credentials.tls
		if files != nil && (m.CertificateEnds.IsZero() || files.NotAfter().Before(m.CertificateEnds)) {
			m.CertificateEnds = files.NotAfter()
		}
		return m
	})
	return func() membership.Member {
		m, load := slow.get(), p.server.Load()
		m.Since, m.Version, m.Settings = processStart, version.Number, settings
		m.Clients, m.LagMs = load.Connections, milliseconds(load.Lag)
		m.Move = string(p.Join.Activity())
		if listen := p.server.About().Listen; len(listen) > 0 {
			m.ClientAddress = listen[0]
		}
		if at := p.admin.address.Load(); at != nil {
			m.AdminAddress = at.String()
		}
		suspended, aside := p.server.Suspended(), p.server.Aside()
		_, full := errors.AsType[fault.NoSpace](p.server.Backend.Trouble())
		c := m.Condition.Causes | membership.Aside.If(aside != nil) | membership.Full.If(full)
		switch {
		case errors.Is(suspended, store.ErrNoSpace):
			c |= membership.NoLease
		case suspended != nil:
			c, m.Problem = c|membership.Suspended, "serves no clients: "+cmp.Or(p.server.Health(), suspended).Error()
		case aside != nil:
			m.Problem = "is slow: " + aside.Error()
		}
		storage, standby := p.server.Words().StorageProblem(), p.server.Source() != nil
		if err := cmp.Or(storage, disputeProblem(p.server)); err != nil {
			m.StorageProblem = err.Error()
		}
		if err := p.server.HistoryProblem(); err != nil {
			m.HistoryProblem = "the history cannot be written: " + err.Error()
		}
		if err := p.ports.problem.Load(); err != nil && !standby {
			c, m.PortProblem = c|membership.NoPort, portCause(*err)
		}
		if ready, verdict := p.server.Words().Health(); !ready {
			explained := storage != nil || c.Has(membership.NoPort) && p.server.Current() == nil
			c |= membership.Unready | membership.Unexplained.If(!explained) | membership.Standby.If(standby)
			m.Unready = verdict
		}
		m.AdminProblem, m.RestoredProblem = p.admin.problem(), p.continuity.restoredProblem
		for _, d := range p.server.Backend.Disks() {
			if m.FlushMs = max(m.FlushMs, milliseconds(d.Flush)); d.Problem != nil {
				m.DiskProblem = strings.TrimPrefix(m.DiskProblem+", and "+d.Problem.Error(), ", and ")
				c |= membership.BadDisk | membership.DiskFull.If(errors.Is(d.Problem, syscall.ENOSPC))
			}
		}
		m.Condition = memberstatus.Evaluate(memberstatus.Evidence{Report: &memberstatus.Report{Causes: c}})
		return m
	}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func shareHistory(dir string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request history.Request
		if json.Unmarshal([]byte(r.FormValue("gap")), &request) == nil {
			_ = history.Share(dir, request, w) // the other member notices an incomplete answer
		}
	})
}

func askForHistory(c *peerstatus.Collector) func(context.Context, history.Request, func(io.Reader) error) error {
	return func(ctx context.Context, request history.Request, read func(io.Reader) error) error {
		const transferTimeout = 10 * time.Minute
		ctx, cancel := context.WithTimeout(ctx, transferTimeout)
		defer cancel()
		gap, err := json.Marshal(request)
		if err != nil {
			return err
		}
		return c.Each(ctx, historyPath+"?gap="+url.QueryEscape(string(gap)), read)
	}
}

var (
	quorumInfo = prometheus.NewDesc("hquorum_quorum_info",
		"Always 1: the identity of the quorum, and this server's name in it.", []string{"quorum", "member"}, nil)
	membersExpected = prometheus.NewDesc("hquorum_quorum_members_expected", "Servers in the quorum.", nil, nil)
	membersPresent  = prometheus.NewDesc("hquorum_quorum_members_present",
		"Servers of the quorum that count as up, including this one.", nil, nil)
	failuresSurvived = prometheus.NewDesc("hquorum_quorum_failures_survived",
		"How many more servers may fail; -1 if the majority is lost.", nil, nil)
)

// memberMetrics exports the quorum's identity and member counts.
type memberMetrics struct {
	peers *peerstatus.Collector
	name  string
}

// Describe implements prometheus.Collector.
func (m memberMetrics) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, out) }

// Collect implements prometheus.Collector.
func (m memberMetrics) Collect(out chan<- prometheus.Metric) {
	now := m.peers.Membership()
	out <- prometheus.MustNewConstMetric(quorumInfo, prometheus.GaugeValue, 1,
		now.Quorum, strings.ToValidUTF8(m.name, "?"))
	out <- prometheus.MustNewConstMetric(membersExpected, prometheus.GaugeValue, float64(len(now.Members)))
	out <- prometheus.MustNewConstMetric(membersPresent, prometheus.GaugeValue, float64(now.Present()))
	out <- prometheus.MustNewConstMetric(failuresSurvived, prometheus.GaugeValue, float64(now.Survives))
}

// kerberosCheckPath is the endpoint at which a member asks another one to try its keytab.
const kerberosCheckPath = "/trial"

// logins implements migrate.Logins, and serves kerberosCheckPath.
type logins struct {
	name  string
	sasl  sasl.Options
	own   sourceapi.TrafficRecorder
	peers *peerstatus.Collector
}

// ServeHTTP implements http.Handler.
func (l *logins) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = json.NewEncoder(w).Encode(migrate.CheckKerberos(r.Context(), l.name, l.sasl)) // the caller may have gone
}

// Trials implements migrate.Logins.
func (l *logins) Trials(ctx context.Context) []migrate.KerberosCheck {
	if l.sasl.Keytab == "" {
		return nil
	}
	// After a start, the servers need up to two rounds of polling to learn each other's addresses.
	_ = timeouts.Sleep(ctx, timeouts.ResponseTimeout) // if ctx has ended, the checks report that
	others := peerstatus.AskAll[migrate.KerberosCheck](ctx, l.peers, kerberosCheckPath, migrate.KerberosCheckTimeout)
	return append(slices.Collect(maps.Values(others)), migrate.CheckKerberos(ctx, l.name, l.sasl))
}

// Clients implements migrate.Logins. It omits what it cannot find out now, because the move asks again.
func (l *logins) Clients(ctx context.Context) ([]*hbasemodel.Session, []hbasemodel.RefusedLogin) {
	sessions, _ := l.own.Sessions(ctx)
	l.peers.AddSessions(ctx, sessions)
	traffic, err := l.own.Traffic(ctx)
	if err != nil {
		return nil, nil
	}
	l.peers.AddTraffic(traffic)
	return sessions, traffic.Logins
}

// cachedValue caches a value, and refreshes it in the background when it is stale, so that a hung disk blocks no
// reader.
type cachedValue[T any] struct {
	maxAge  time.Duration
	compute func() T

	mu         sync.Mutex // guards the fields below
	value      T
	computedAt time.Time
	refreshing bool
}

func newCachedValue[T any](maxAge time.Duration, take func() T) *cachedValue[T] {
	return &cachedValue[T]{maxAge: maxAge, compute: take, value: take(), computedAt: time.Now()}
}

func (s *cachedValue[T]) get() T {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.refreshing && time.Since(s.computedAt) > s.maxAge {
		s.refreshing = true
		go func() {
			value := s.compute()
			s.mu.Lock()
			defer s.mu.Unlock()
			s.value, s.computedAt, s.refreshing = value, time.Now(), false
		}()
	}
	return s.value
}

// reports returns the current reports of a cluster's region servers, or nil.
func (p *process) reports(parent string) *hbasemodel.Reports {
	probes, _ := p.model().Probes(parent) // nil for an unknown cluster
	return probes.CurrentReports(time.Now())
}
