package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	front "github.com/hquorum/hquorum/lookout"
)

// names gives what identifies the rows of an answer.
func names(t *testing.T, h http.Handler, target, field string) (found []string, total int, next string) {
	t.Helper()
	a := read[struct {
		Total int
		Next  string
		Rows  []map[string]any
	}](t, h, target)
	for _, row := range a.Rows {
		found = append(found, row[field].(string))
	}
	return found, a.Total, a.Next
}

func TestLongListsAreCut(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished(), "/hbase")), Options{})
	for _, c := range []struct {
		target, field string
		want          []string
		total         int
		next          string
	}{
		{"tables", "name", []string{"a", "b", "broken", "ns:c"}, 4, ""},
		{"tables?state=ENABLED", "name", []string{"a", "ns:c"}, 2, ""},
		{"tables?state=DISABLED", "name", []string{"b"}, 1, ""},
		{"tables?prefix=b", "name", []string{"b", "broken"}, 2, ""},
		{"tables?limit=3", "name", []string{"a", "b", "broken"}, 4, "broken"},
		{"tables?limit=3&after=broken", "name", []string{"ns:c"}, 4, ""},
		{"tables?limit=1&after=b", "name", []string{"broken"}, 4, "broken"},
		{"tables?after=zz", "name", nil, 4, ""},
		{"tables?state=ENABLED&limit=1", "name", []string{"a"}, 2, "a"},
		{"tables?state=ENABLED&limit=1&after=a", "name", []string{"ns:c"}, 2, ""},
		{"regionservers", "name", []string{rs1.String(), rs2.String()}, 2, ""},
		{"regionservers?draining=true", "name", []string{rs2.String()}, 1, ""},
		{"regionservers?draining=false", "name", []string{rs1.String()}, 1, ""},
		{"regionservers?prefix=rs2,", "name", []string{rs2.String()}, 1, ""},
		{"regionservers?limit=1", "name", []string{rs1.String()}, 2, rs1.String()},
		{"dead", "name", []string{dead.String(), "master"}, 2, ""},
		{"dead?limit=1", "name", []string{dead.String()}, 2, ""},
		{"dead?role=master", "name", []string{"master"}, 1, ""},
		{"replication/orphans", "name", []string{"2-" + dead.String()}, 1, ""},
	} {
		t.Run(c.target, func(t *testing.T) {
			got, total, next := names(t, h, "/v1/clusters/hbase/"+c.target, c.field)
			if !slices.Equal(got, c.want) || total != c.total || next != c.next {
				t.Errorf("%q, %d in all, next %q; want %q, %d, %q", got, total, next, c.want, c.total, c.next)
			}
		})
	}
}

// The model's own rows are shared: a page must not write on them.
func TestPagesLeaveTheModelAlone(t *testing.T) {
	l := watched(t, furnished(), "/hbase")
	h := Handler((*front.Lookout)(l), Options{})
	ask(h, "/v1/clusters/hbase/tables?state=DISABLED&limit=1")
	ask(h, "/v1/clusters/hbase/replication/orphans")
	if got, _, _ := names(t, h, "/v1/clusters/hbase/tables", "name"); len(got) != 4 {
		t.Errorf("%q", got)
	}
	if v, _ := l.Model().Replication("/hbase"); len(v.Queues.Rows) != 2 {
		t.Error("queues are gone")
	}
}

func TestSessions(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	for target, want := range map[string][]string{
		"/v1/sessions":                    {"0x11", "0x13", "0x16"},
		"/v1/sessions?role=master":        {"0x11"},
		"/v1/sessions?role=region-server": {"0x13"},
		"/v1/sessions?role=client":        {"0x16"},
		"/v1/sessions?role=tool":          nil,
	} {
		if got, _, _ := names(t, h, target, "id"); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", target, got, want)
		}
	}
}

func TestSummary(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished(), "/hbase", "/a/b")), Options{})
	s := read[Summary](t, h, "/v1/clusters/hbase")
	if s.Cluster.Parent != "/hbase" || s.Master.Server != active || len(s.Meta) != 2 ||
		s.State.Phase != monitor.Watching {
		t.Errorf("%+v", s)
	}
	if s := read[Summary](t, h, "/v1/clusters/a%2Fb"); s.Cluster.Parent != "/a/b" || s.Master != nil {
		t.Errorf("%+v", s)
	}
	if c := read[Clusters](t, h, "/v1/clusters"); len(c.Rows) != 2 {
		t.Errorf("%d clusters", len(c.Rows))
	}
}

func TestZnodes(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	z := read[monitor.Znode](t, h, "/v1/znode?path=/hbase/master")
	if z.Decoded == nil || !strings.Contains(z.Decoded.Summary, "m1") {
		t.Errorf("%+v", z)
	}
	for _, target := range []string{"/v1/znode?path=/hbase/tokenauth/keys/1", "/v1/tree?path=/hbase/tokenauth&depth=9", "/v1/clusters/hbase/security"} {
		if w := ask(h, target); w.Code != http.StatusOK || strings.Contains(w.Body.String(), "nobody may see") {
			t.Errorf("%s: %d %s", target, w.Code, w.Body)
		}
	}
}

func TestTree(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	for _, c := range []struct {
		query string
		want  string
		cut   bool
	}{
		{"", "/ /a /hbase /plain", false},
		{"?depth=0", "/", false},
		{"?path=/a&depth=64", "/a /a/b /a/b/hbaseid", false},
		{"?path=/a&depth=64&limit=2", "/a /a/b", true},
		{"?path=/a&depth=64&limit=3", "/a /a/b /a/b/hbaseid", false},
		{"?path=/hbase/replication/hfile-refs", "/hbase/replication/hfile-refs /hbase/replication/hfile-refs/1", false},
	} {
		tree := read[Tree](t, h, "/v1/tree"+c.query)
		var got []string
		for _, b := range tree.Rows {
			got = append(got, b.Path)
		}
		if strings.Join(got, " ") != c.want || tree.Cut != c.cut {
			t.Errorf("%s: %q, cut %v; want %q, %v", c.query, got, tree.Cut, c.want, c.cut)
		}
	}
}

// TestTreePassesWhatIsHidden: one znode for others, as a secure HBase has, does not hide
// the rest.
func TestTreePassesWhatIsHidden(t *testing.T) {
	q := furnished()
	q.Put("/a/secret", nil, 0)
	q.Put("/a/tail", nil, 0)
	q.Hide("/a/secret")
	h := Handler((*front.Lookout)(watched(t, q)), Options{})
	tree := read[Tree](t, h, "/v1/tree?path=/a&depth=9")
	var got []string
	for _, b := range tree.Rows {
		got = append(got, b.Path+b.Problem)
	}
	if want := "/a /a/b /a/b/hbaseid /a/secretits ACL denies access /a/tail"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %q", got, want)
	}
	checkProblem(t, h, "/v1/znode?path=/a/secret", 403, "may not be read")
	checkProblem(t, h, "/v1/tree?path=/a/secret", 403, "may not be read")
}

func TestProblems(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished(), "/hbase", "/a/b")), Options{})
	for _, c := range []struct {
		target string
		status int
		says   string
	}{
		{"/v1/clusters/nowhere", 404, "no HBase cluster has its znodes under /nowhere; there is /a/b, /hbase"},
		{"/v1/clusters/nowhere/tables", 404, "there is /a/b, /hbase"},
		{"/v1/clusters/nowhere/anomalies", 404, "there is /a/b, /hbase"},
		{"/v1/clusters/nowhere/events", 404, "there is /a/b, /hbase"},
		{"/v1/clusters/nowhere/zkdump", 404, "there is /a/b, /hbase"},
		{"/v1/clusters/%2Fhbase", 400, "parent znode without the first slash"},
		{"/v1/clusters/a%2F..%2Fhbase/master", 400, "parent znode without the first slash"},
		{"/v1/clusters/a%00b", 400, "parent znode without the first slash"},
		{"/v1/znode?path=hbase", 400, "not the path of a znode"},
		{"/v1/znode?path=/hbase/", 400, "not the path of a znode"},
		{"/v1/znode?path=/nothing", 404, "/nothing"},
		{"/v1/znode", 422, "required"},
		{"/v1/tree?path=x", 400, "not the path of a znode"},
		{"/v1/tree?depth=65", 422, "depth"},
		{"/v1/clusters/hbase/tables?limit=0", 422, "limit"},
		{"/v1/clusters/hbase/tables?limit=x", 422, "limit"},
		{"/v1/clusters/hbase/tables?state=OFF", 422, "state"},
		{"/v1/clusters/hbase/tables?sate=ENABLED", 422, "sate"},
		{"/v1/clusters/hbase/master?limit=1", 422, "limit"},
		{"/v1/sessions?role=boss", 422, "role"},
		{"/v1/events?after=now", 422, "after"},
		{"/v1/nothing", 404, "/v1/openapi.json"},
	} {
		checkProblem(t, h, c.target, c.status, c.says)
	}
}

func checkProblem(t *testing.T, h http.Handler, target string, status int, says string) {
	t.Helper()
	w := ask(h, target)
	var p huma.ErrorModel
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil {
		t.Errorf("%s: %v in %s", target, err, w.Body)
	}
	if kind := w.Header().Get("Content-Type"); w.Code != status || p.Status != status || kind != "application/problem+json" {
		t.Errorf("%s: %d %s %s, want %d", target, w.Code, kind, w.Body, status)
	}
	if !strings.Contains(w.Body.String(), says) {
		t.Errorf("%s: %s, want %q", target, w.Body, says)
	}
}

func TestQuorumGone(t *testing.T) {
	q := furnished()
	l := watched(t, q, "/hbase")
	h := Handler((*front.Lookout)(l), Options{})
	q.Go(errors.New("it hung up"))
	reach(t, l, func() bool { return l.State().Phase == monitor.Gone })

	for _, target := range []string{"/v1/about", "/v1/sessions", "/v1/watches", "/v1/traffic", "/v1/znode?path=/hbase", "/v1/tree"} {
		checkProblem(t, h, target, http.StatusServiceUnavailable, "it hung up")
		if ask(h, target).Header().Get("Retry-After") == "" {
			t.Errorf("%s does not say when to come back", target)
		}
	}
	for _, target := range []string{"", "/master", "/tables", "/switches", "/replication", "/anomalies"} {
		a := read[struct{ State hbasemodel.State }](t, h, "/v1/clusters/hbase"+target)
		if a.State.Phase != monitor.Gone || a.State.Problem != "it hung up" {
			t.Errorf("%s: %+v", target, a.State)
		}
	}
	if s := read[State](t, h, "/v1/state"); s.Phase != monitor.Gone || s.Observed == nil ||
		s.Observed.Zxid != q.Zxid() {
		t.Errorf("%+v", s)
	}
}

// Before anything was seen nobody can say that a cluster does not exist.
func TestNothingSeenYet(t *testing.T) {
	l := monitor.New(monitor.Options{Quorum: newQuorum()})
	h := Handler((*front.Lookout)(l), Options{})
	checkProblem(t, h, "/v1/clusters/hbase", http.StatusServiceUnavailable, "the quorum has not been read yet")
	checkProblem(t, h, "/v1/clusters/hbase/tables", http.StatusServiceUnavailable, "the quorum has not been read yet")
	if s := read[State](t, h, "/v1/state"); s.Phase != monitor.Starting || s.Observed != nil {
		t.Errorf("%+v", s)
	}
	if c := read[Clusters](t, h, "/v1/clusters"); c.Rows == nil || len(c.Rows) != 0 {
		t.Errorf("%+v", c)
	}
}

// What the quorum does not tell is no error: the answer says what would help.
func TestNotTold(t *testing.T) {
	q := furnished()
	q.Conceal(errSilent)
	h := Handler((*front.Lookout)(watched(t, q)), Options{})
	for _, target := range []string{"/v1/sessions", "/v1/watches", "/v1/traffic"} {
		if a := read[apitypes.Completeness](t, h, target); a.Told || !strings.Contains(a.Reason, "whitelist") {
			t.Errorf("%s: %+v", target, a)
		}
	}
}

// What the API answers can be read into the model's own types.
func TestAnswersAreTheModels(t *testing.T) {
	l := watched(t, furnished(), "/hbase")
	h := Handler((*front.Lookout)(l), Options{})
	v := read[hbasemodel.View[hbasemodel.RegionServer]](t, h, "/v1/clusters/hbase/regionservers")
	want, err := l.Model().RegionServers("/hbase")
	if err != nil || len(v.Rows) != 2 || v.Rows[0].Server != want.Rows[0].Server || v.Rows[0].Session != want.Rows[0].Session {
		t.Errorf("%+v", v)
	}
	if m := read[hbasemodel.Masters](t, h, "/v1/clusters/hbase/master"); m.Active.Server != active || m.Backups[0].Server != backup {
		t.Errorf("%+v", m)
	}
}

// Nothing that huma would serve besides, and nothing that loads scripts.
func TestNotServed(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	for _, path := range []string{
		"/", "/v1", "/v1/", "/docs", "/v1/docs", "/openapi.json", "/v1/openapi-3.0.json",
		"/schemas/State.json", "/v1/clusters/hbase/nothing",
	} {
		w := ask(h, path)
		if w.Code != http.StatusNotFound || w.Header().Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s: got %d %s, want a problem with status 404", path, w.Code, w.Body)
		}
	}
}
