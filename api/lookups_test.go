package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/locate"
	front "github.com/hquorum/hquorum/lookout"
)

// looking is a /v1 over a cluster whose servers answer look-ups, or do not.
func looking(t *testing.T, meta, master payload.ServerName) http.Handler {
	t.Helper()
	l := apitest.MonitorWithLookups(t, meta, master)
	return Handler((*front.Lookout)(l), Options{})
}

func TestLookups(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(rs1, dead)
	v1 := looking(t, h.Meta, h.Master)
	const at = "/v1/clusters/hbase/"
	if one := read[Located](t, v1, at+"locate?table=orders&row=a").Region; one.Server != rs1 || one.Liveness != locate.Live || one.Source != h.Meta || one.Problem != "" {
		t.Errorf("%+v", one)
	}
	if one := read[Located](t, v1, at+`locate?table=orders&row=g%5Cx00`).Region; one.Server != dead || one.Liveness != locate.Gone || one.Left == nil || one.Problem == "" || string(one.Start) != "g\x00" {
		t.Errorf("%+v", one)
	}
	read[Located](t, v1, at+"locate?table=orders&row=a")
	scans, _ := h.Asked()
	if read[Located](t, v1, at+"locate?table=orders&row=a&fresh=true"); scans != 2 {
		t.Errorf("%d scans", scans)
	}
	if again, _ := h.Asked(); again != 3 {
		t.Errorf("%d scans", again)
	}
	var starts []string
	for from := ""; ; {
		page := read[Regions](t, v1, at+"tables/orders/regions?limit=1&from="+from)
		for _, row := range page.Rows {
			starts = append(starts, string(row.Start))
		}
		if page.Next == nil || len(starts) > 5 {
			break
		}
		text, err := page.Next.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		from = strings.ReplaceAll(string(text), `\`, "%5C")
	}
	if !slices.Equal(starts, []string{"", "g\x00", "p"}) {
		t.Errorf("%q", starts)
	}
	if s := read[Schema](t, v1, at+"schema/orders"); s.Table.RegionReplication != 2 || s.Table.State != "ENABLED" {
		t.Errorf("%+v", s.Table)
	}
	if s := read[Schemas](t, v1, at+"schema?limit=1"); s.Total != 2 || s.Next != "ns1:old" || len(s.Rows) != 1 {
		t.Errorf("%+v", s)
	}
}

// TestProblemsOfLookups: each has a status, a kind, what is unreachable, and what to check.
func TestProblemsOfLookups(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(rs1, dead)
	refused, silent := fakehbase.Listener(t, true), fakehbase.Listener(t, false)
	well, ill, mute := looking(t, h.Meta, h.Master), looking(t, refused, refused), looking(t, silent, h.Master)
	none := Handler((*front.Lookout)(watched(t, furnished(), "/hbase")), Options{})
	for _, c := range []struct {
		v1      http.Handler
		target  string
		status  int
		kind    string
		unmet   any // what is unreachable
		checked bool
	}{
		{well, "hbase/locate?table=nope&row=a", 404, "urn:hquorum:no-such-table", nil, true},
		{well, "hbase/schema/nope", 404, "urn:hquorum:no-such-table", nil, true},
		{well, "hbase/locate?table=a,b&row=a", 400, "", nil, false},
		{well, "hbase/locate?table=orders&row=%5Cx0", 400, "", nil, false},
		{well, "hbase/locate?row=a", 422, "", nil, false},
		{well, "hbase/tables/orders/regions?limit=10001", 422, "", nil, false},
		{well, "nope/locate?table=orders", 404, "", nil, false},
		{ill, "hbase/locate?table=orders", 503, "urn:hquorum:meta-server-away", refused.String(), true},
		{ill, "hbase/tables/orders/regions", 503, "urn:hquorum:meta-server-away", refused.String(), true},
		{ill, "hbase/schema", 503, "urn:hquorum:master-away", refused.String(), true},
		{mute, "hbase/locate?table=orders", 503, "urn:hquorum:meta-server-silent", silent.String(), true},
		{none, "hbase/locate?table=orders", 501, "", nil, false},
		{none, "hbase/schema", 501, "", nil, false},
	} {
		w := ask(c.v1, "/v1/clusters/"+c.target)
		var p huma.ErrorModel
		if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil || w.Code != c.status || p.Type != c.kind || w.Header().Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s: %d %s %v", c.target, w.Code, w.Body, err)
			continue
		}
		var unmet any
		checked := false
		for _, e := range p.Errors {
			switch e.Location {
			case "unreachable":
				unmet = e.Value
			case "check":
				checked = e.Message != ""
			}
		}
		if unmet != c.unmet || checked != c.checked || (w.Code == 503) != (w.Header().Get("Retry-After") != "") {
			t.Errorf("%s: %s", c.target, w.Body)
		}
	}
}
