package dashboard

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// tabled is a dashboard over a cluster whose servers answer look-ups. It is not in a
// bubble, as they are asked over the network.
func tabled(t *testing.T, h *fakehbase.HBase) (*board, *sourcetest.Quorum) {
	q := sourcetest.NewQuorum(time.Now)
	q.Cluster(2, 3)
	q.Write("/hbase/rs/"+h.Meta.String(), payload.RegionServerInfo{}, 0x77)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: h.Meta, State: payload.RegionOpen}, 0)
	q.Write("/hbase/master", payload.Master{Server: h.Master}, 0x78)
	q.Join("rs", sourcetest.Server(9), 0x79)
	q.Leave("/hbase/rs/"+sourcetest.Server(9).String(), hbasemodel.Departure{Session: 0x79, Left: time.Now(), Cause: hbasemodel.CauseExpired, TimeoutMs: 10_000})
	l := monitor.New(monitor.Options{Quorum: q})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = l.Run(ctx) })
	a := regions.New(regions.Options{Model: l.Model(), Away: l.Away})
	t.Cleanup(func() {
		stop()
		running.Wait()
		a.Close()
	})
	changes := l.Changes()
	for l.State().Phase != monitor.Watching {
		if err := changes.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	l.UseLocators(a)
	return newBoard(l, Options{}), q
}

func see(t *testing.T, b *board, query string, status int) string {
	t.Helper()
	w := httptest.NewRecorder()
	b.page(w, httptest.NewRequest(http.MethodGet, "/table?"+query, nil), pageAt("table"), http.StatusOK)
	if w.Code != status {
		t.Fatalf("%s: %d %s", query, w.Code, w.Body)
	}
	return w.Body.String()
}

func TestTable(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(sourcetest.Server(1), sourcetest.Server(9))
	b, q := tabled(t, h)
	for query, texts := range map[string][]string{
		"name=orders": {
			"VERSIONS = 3", "BLOOMFILTER = ROW", "org.example.Audit", "on <b>2</b> servers",
			"create &#39;orders&#39;", "g\\x00",
			`href="server?name=rs0001.dc1.example%3A16020">rs0001.dc1.example:16020<`, "<h1>orders",
			"1 region is not served", `<span class="cause critical">session expired</span>`,
			`aria-current="page"> <span class="long">Tables`,
		},
		"name=orders&row=h":     {"<code>g\\x00</code>", "All regions", `value="h"`},
		"name=ns1:old":          {"DISABLED", "all defaults", "CLOSED"},
		"name=orders&row=a%5Cb": {"a backslash without xNN"},
	} {
		page := strings.Join(strings.Fields(see(t, b, query, http.StatusOK)), " ")
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("%s does not show %s", query, text)
			}
		}
	}
	if page := see(t, b, "name=orders&row=h", http.StatusOK); strings.Contains(page, sourcetest.Server(1).Address()) {
		t.Error("other regions are shown beside that of the row")
	}
	q.Delete("/hbase/master")
	changes := b.l.Changes()
	for m, err := b.l.Model().Masters("/hbase"); err == nil && m.Active != nil; m, err = b.l.Model().Masters("/hbase") {
		if err := changes.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if page := see(t, b, "name=orders", http.StatusOK); !strings.Contains(page, "no master is active") || !strings.Contains(page, "What to check: start a master") || !strings.Contains(page, "g\\x00") {
		t.Error(page)
	}
	b.atlas = nil
	if page := see(t, b, "name=orders", http.StatusOK); !strings.Contains(page, errNoLookups.Error()) {
		t.Error(page)
	}
}

// TestNoTable: what is none is called so, once, with the way back; what cannot be told now is not.
func TestNoTable(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(sourcetest.Server(1), sourcetest.Server(1))
	b, q := tabled(t, h)
	for query, title := range map[string]string{
		"name=nope": "There is no such table: nope</h2>", "name=nope&row=a": "nope", "name=nope&from=a": "nope", "name=a,b": "a,b", "": "There is no such table</h2>",
		"name=%3Cscript%3E": "&lt;script&gt;",
	} {
		page := see(t, b, query, http.StatusNotFound)
		if !strings.Contains(page, title) || !strings.Contains(page, `<a href="tables">all tables</a>`) || !strings.Contains(page, "page=no-table") || strings.Contains(page, "Not available") {
			t.Errorf("%s: %s", query, page)
		}
		sound(t, query, page)
	}
	q.Go(errors.New("connection refused"))
	changes := b.l.Changes()
	for b.l.State().Phase != monitor.Gone {
		if err := changes.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if page := see(t, b, "name=nope", http.StatusOK); !strings.Contains(page, "Not available") || strings.Contains(page, "no such table") {
		t.Error(page)
	}
}

// TestTableIsNotPolled: a stream keeps what of the page is the quorum's up to date, and asks HBase
// nothing.
func TestTableIsNotPolled(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(sourcetest.Server(1), sourcetest.Server(1))
	b, _ := tabled(t, h)
	page := see(t, b, "name=orders", http.StatusOK)
	var have []renderedCard
	for _, m := range regexp.MustCompile(`<section id="([a-z-]+)"[^>]* data-hash="([^"]+)"`).FindAllStringSubmatch(page, -1) {
		have = append(have, renderedCard{ID: m[1], Hash: m[2]})
	}
	scans, questions := h.Asked()
	if scans != 1 || questions != 2 || len(have) != 7 {
		t.Errorf("%d scans, %d questions, cards %+v", scans, questions, have)
	}
	w := httptest.NewRecorder()
	s := &stream{board: b, page: pageAt("table"), w: w, rc: http.NewResponseController(w), have: have, ready: map[string]time.Time{}}
	have[0].Hash = "other" // the first card has changed
	for range 3 {
		if _, err := s.look(t.Context(), httptest.NewRequest(http.MethodGet, "/live?"+url.Values{"page": {"table"}, "name": {"orders"}}.Encode(), nil)); err != nil {
			t.Fatal(err)
		}
	}
	if again, more := h.Asked(); again != scans || more != questions || strings.Contains(w.Body.String(), `"id":"schema"`) || !strings.Contains(w.Body.String(), `"id":"nav"`) {
		t.Errorf("%d scans, %d questions, sent %s", again, more, w.Body)
	}
}
