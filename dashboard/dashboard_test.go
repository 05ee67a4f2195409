package dashboard_test

import (
	"context"
	"errors"
	"html"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/dashboard"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/lookout"
)

// quorumOf returns the quorum of an HBase with one master and one region server.
func quorumOf(master, server payload.ServerName) *sourcetest.Quorum {
	q := sourcetest.NewQuorum(time.Now)
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
	q.Write("/hbase/running", payload.NewClusterUp(time.Now()), 0)
	q.Write("/hbase/master", payload.Master{Server: master}, 1)
	q.Write("/hbase/rs/"+server.String(), payload.RegionServerInfo{}, 2)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: server, State: payload.RegionOpen}, 0)
	return q
}

// startHBase starts an HBase with the table orders, and returns its quorum.
func startHBase(t *testing.T) *zksource.Source {
	hbase := hbasetest.Start(t, 2)
	hbase.CreateTable("orders", "g\x00")
	return must(zksource.New(zksource.Options{Servers: hbase.Quorum()}))
}

// run runs l until stop is called or the test ends, and waits for its first load of the tree.
func run(t *testing.T, l *lookout.Lookout) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	changes := l.Changes()
	running.Go(func() { _ = l.Run(ctx) }) // it returns only the context's error
	for l.State().Phase == lookout.Starting && changes.Next(ctx) == nil {
	}
	t.Cleanup(running.Wait)
	return func() { cancel(); running.Wait() }
}

func mount(l *lookout.Lookout) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", dashboard.Handler(l, dashboard.Options{}))
	mux.Handle("/v1/", api.Handler(l, api.Options{}))
	return mux
}

func TestRegionsAreShownWhileTheLookoutRuns(t *testing.T) {
	l := lookout.New(lookout.Options{Quorum: startHBase(t)})
	site := mount(l)
	const regions = "/v1/clusters/hbase/tables/orders/regions"
	stop := run(t, l)
	for _, target := range []string{"/table?name=orders", regions} {
		if w := apitest.Ask(site, target); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `x00`) {
			t.Errorf("GET %s = %d %s; want the region that starts at g\\x00", target, w.Code, w.Body)
		}
	}
	stop()
	if w := apitest.Ask(site, regions); w.Code != http.StatusServiceUnavailable {
		t.Errorf("after Run, GET %s = %d %s; want 503", regions, w.Code, w.Body)
	}
}

// The quorum allows no four-letter word that shows addresses, as by default.
func TestChecksKnowWhereServersConnectFrom(t *testing.T) {
	l := lookout.New(lookout.Options{Quorum: startHBase(t)})
	run(t, l)
	got := monitor.HBaseOptions{}.Origins(t.Context(), (*monitor.Monitor)(l))
	if len(got) < 3 {
		t.Errorf("got the addresses %v; want those of the master and both region servers", got)
	}
}

func TestCredentialsHideRegionsFromVisitors(t *testing.T) {
	l := lookout.New(lookout.Options{Quorum: startHBase(t), RPC: hbaserpc.Options{Authentication: hbaserpc.Kerberos}})
	run(t, l)
	w := apitest.Ask(mount(l), "/v1/clusters/hbase/tables/orders/regions")
	if w.Code != http.StatusForbidden || !strings.Contains(w.Body.String(), "Lookout.Unrestricted") {
		t.Errorf("a visitor gets %d %s; want 403, and the advice to use Lookout.Unrestricted", w.Code, w.Body)
	}
}

// unreachable returns options for an HBase whose servers cannot be reached, and the number of attempts.
func unreachable() (lookout.Options, *atomic.Int32) {
	at := func(port uint16) payload.ServerName {
		return payload.ServerName{Host: "127.0.0.1", Port: port, StartCode: 1}
	}
	q, dials := quorumOf(at(1), at(2)), new(atomic.Int32)
	q.Refuse(hbasemodel.ErrNotTold, sourcetest.AskSessions)
	dial := func(context.Context, string, string) (net.Conn, error) {
		dials.Add(1)
		return nil, errors.New("no route")
	}
	return lookout.Options{Quorum: q, RPC: hbaserpc.Options{Dial: dial}}, dials
}

func TestServersAreCheckedOnlyForAVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		use            func(*lookout.Lookout)
		noChecks, want bool
	}{
		"model":     {use: func(l *lookout.Lookout) { l.Model() }},
		"dashboard": {use: func(l *lookout.Lookout) { dashboard.Handler(l, dashboard.Options{}) }, want: true},
		"api":       {use: func(l *lookout.Lookout) { api.Handler(l, api.Options{}) }, want: true},
		"anomalies": {use: func(l *lookout.Lookout) { _, _ = l.Anomalies("/hbase") }, want: true},
		"no checks": {use: func(l *lookout.Lookout) { mount(l) }, noChecks: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, dials := unreachable()
			o.NoChecks, o.Networks = c.noChecks, []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
			l := lookout.New(o)
			run(t, l)
			c.use(l)
			time.Sleep(time.Minute)
			if got := dials.Load() > 0; got != c.want {
				t.Errorf("%s: the servers were called: %v; want %v", name, got, c.want)
			}
		})
	}
}

func TestNoPageAdvisesAFlag(t *testing.T) {
	l := lookout.New(lookout.Options{Quorum: startHBase(t)})
	run(t, l)
	expectNoFlags(t, mount(l))

	synctest.Test(t, func(t *testing.T) {
		o, _ := unreachable()
		l := lookout.New(o)
		site := mount(l)
		run(t, l)
		time.Sleep(time.Minute) // the checks have been skipped by then
		expectNoFlags(t, site)
	})
}

func expectNoFlags(t *testing.T, site http.Handler) {
	t.Helper()
	command := regexp.MustCompile("(<code>|`)hquorum [^<`]*") // anyone with the binary can run it
	flag := regexp.MustCompile(`[ (>"]--[a-z].{0,60}`)
	const cluster = "/v1/clusters/hbase"
	for _, target := range []string{
		"/", "/servers", "/incident", "/timeline", "/tables", "/table?name=orders", "/replication", "/sessions",
		"/quorum", "/doctor", "/znodes", "/others", "/v1/status", "/v1/sessions", "/v1/traffic", cluster,
		cluster + "/anomalies", cluster + "/dead", cluster + "/locate?table=orders", cluster + "/schema",
	} {
		w := apitest.Ask(site, target)
		text := command.ReplaceAllString(html.UnescapeString(w.Body.String()), "")
		if got := flag.FindAllString(text, -1); got != nil || w.Code == http.StatusNotFound {
			t.Errorf("GET %s = %d with %q; want a page without a flag", target, w.Code, got)
		}
	}
}
