package web

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/web/dashboard"
	front "github.com/hquorum/hquorum/lookout"
)

// answered returns a monitor of an HBase whose servers have given answers with names that begin with "zz_".
func answered(t *testing.T, rpc hbaserpc.Options) (*monitor.Monitor, *Site) {
	q := apitest.SampleQuorum()
	l := apitest.Monitor(t, q, "/hbase")
	site := New(t.Context(), Options{Monitor: l, HBase: rpc, Log: zerolog.Nop()})
	t.Cleanup(site.Close)
	masters, err := l.Model().Masters("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	long := time.Now().Add(-time.Hour)
	l.Model().Writer().SetInventory("/hbase", hbasemodel.Inventory{Tables: []*hbasemodel.Table{}})
	l.Model().Writer().SetInventory("/hbase", hbasemodel.Inventory{
		Tables: []*hbasemodel.Table{{Name: "zz_table"}}, Namespaces: []*hbasemodel.Namespace{{Name: "zz_namespace"}},
	})
	l.Model().Writer().SetProbes("/hbase", &hbasemodel.Probes{
		Master: &hbasemodel.MasterProbe{
			Server: apitest.Active, Epoch: masters.Active.Epoch, At: time.Now(),
			Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady},
			Procedures: &hbasemodel.MasterProcedures{
				Count: 1, Rows: []hbasemodel.MasterProcedure{{Class: "P", Table: "zz_procedure", Since: long}},
			},
		},
		Census: &hbasemodel.Census{
			At: time.Now(), Expires: time.Now().Add(time.Hour), Counts: hbasemodel.RegionCounts{Open: 5, Offline: 27},
			Unavailable: hbasemodel.RegionGroups{
				{
					Table: "zz_offline", Fault: hbasemodel.RegionClosed, Count: 27, Names: []string{"zz_region"},
					Since: long,
				},
			},
		},
		Faults: []hbasemodel.ServerFault{
			{Server: apitest.RS1, Kind: hbasemodel.ReadsFail, Table: "zz_fault", Since: long},
		},
		FaultsOmitted: "hquorum's own read of table zz_omitted was denied",
		LeftAlone:     map[string]string{"zz_unread": "a read might run the coprocessor zz_class"},
	})
	abortServer(q)
	l.Reevaluate()
	return l, site
}

func abortServer(q *sourcetest.Quorum) {
	q.Leave("/hbase/rs/"+apitest.RS2.String(), hbasemodel.Departure{
		Cause: hbasemodel.CauseClosed, Exit: hbasemodel.ExitAborted, AbortReason: "zz_reason", Left: time.Now(),
	})
}

// everything returns all answers of a handler that can have names from HBase.
func everything(h http.Handler) string {
	var all strings.Builder
	const targets = "/ /servers /tables /doctor /timeline /incident?all=1 /v1/status /v1/events"
	for target := range strings.FieldsSeq(targets) {
		all.WriteString(apitest.Ask(h, target).Body.String())
	}
	for view := range strings.FieldsSeq("tables namespaces anomalies dead incident") {
		all.WriteString(apitest.Ask(h, "/v1/clusters/hbase/"+view).Body.String())
	}
	return all.String()
}

func mount(l *monitor.Monitor) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/v1/", api.Handler((*front.Lookout)(l), api.Options{}))
	mux.Handle("/", dashboard.Handler(l, dashboard.Options{}))
	return mux
}

func TestAnswersToCredentialsAreProtected(t *testing.T) {
	showsAll := func(who string, h http.Handler) {
		got := everything(h)
		for name := range strings.FieldsSeq("table namespace procedure offline region fault omitted unread reason") {
			if !strings.Contains(got, "zz_"+name) {
				t.Errorf("%s does not see zz_%s; want everything", who, name)
			}
		}
	}
	_, open := answered(t, hbaserpc.Options{})
	showsAll("a visitor of an HBase without logins", open)

	for name, rpc := range map[string]hbaserpc.Options{
		"Kerberos":      {Authentication: hbaserpc.Kerberos},
		"a certificate": {TLS: &tls.Config{Certificates: []tls.Certificate{{}}}},
	} {
		l, site := answered(t, rpc)
		showsAll("a trusted request", Trusted(site))
		showsAll("an unrestricted handler", mount(l.Unrestricted()))
		for _, h := range []http.Handler{site, mount(l), mount(l.Public().Unrestricted())} {
			got := everything(h)
			if at := strings.Index(got, "zz_"); at >= 0 {
				t.Errorf("with %s, a visitor sees %q; want no name", name, got[max(at-200, 0):at+20])
			}
			for _, want := range []string{"27 regions of table (hidden", "aborted", "Lookout.Unrestricted"} {
				if !strings.Contains(got, want) {
					t.Errorf("with %s, a visitor does not see %q; want it shown", name, want)
				}
			}
		}
		if got := apitest.Ask(site, "/tables").Body.String(); strings.Contains(got, "</span>open<") {
			t.Errorf("with %s, a visitor sees open tables; want none, because any may be the offline one", name)
		}
		whole, _ := l.Anomalies("/hbase")
		public, _ := l.Public().Anomalies("/hbase")
		if public.Verdict.State != whole.Verdict.State || len(public.Rows) != len(whole.Rows) {
			t.Errorf("a visitor gets %s with %d findings; want %s with %d",
				public.Verdict.State, len(public.Rows), whole.Verdict.State, len(whole.Rows))
		}
	}
}

func TestLookupsWithCredentialsAreProtected(t *testing.T) {
	hbase := fakehbase.Start(t)
	hbase.Stock(apitest.RS1, apitest.RS2)
	l := apitest.MonitorWithLookups(t, hbase.Meta, hbase.Master)
	lookups := l.Locators()
	expect := func(l *monitor.Monitor, a *regions.Pool, want int) {
		t.Helper()
		l.UseLocators(a)
		for view := range strings.FieldsSeq("schema schema/orders tables/orders/regions locate?table=orders") {
			w := apitest.Ask(api.Handler((*front.Lookout)(l), api.Options{}), "/v1/clusters/hbase/"+view)
			if w.Code != want {
				t.Errorf("GET %s = %d %s; want %d", view, w.Code, w.Body, want)
			}
		}
	}
	expect(l, lookups, http.StatusOK)
	rpc := hbaserpc.Options{Authentication: hbaserpc.Kerberos}
	secure := regions.New(regions.Options{Model: l.Model(), RPC: rpc})
	defer secure.Close()
	expect(l, secure, http.StatusForbidden)
	expect(l.Unrestricted(), lookups, http.StatusOK)
}
