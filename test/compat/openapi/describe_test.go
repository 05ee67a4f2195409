package openapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/locate"
	front "github.com/hquorum/hquorum/lookout"
)

const clusterPath = "/v1/clusters/{cluster}"

// served is every path and, for those of a cluster, what is behind it.
var (
	served = []string{
		"/v1/state", "/v1/status", "/v1/about", "/v1/rules", "/v1/clusters", "/v1/events", "/v1/sessions",
		"/v1/watches", "/v1/watchers", "/v1/traffic", "/v1/others",
		"/v1/members", "/v1/znode", "/v1/tree", "/v1/history", "/v1/diff", "/v1/openapi.json", "/v1/openapi.yaml",
	}
	servedOfClusters = []string{
		"", "/master", "/backup-masters", "/regionservers", "/dead", "/meta", "/tables", "/namespaces", "/replication",
		"/replication/orphans", "/procedures", "/switches", "/splitwal", "/recovering", "/draining", "/maintenance",
		"/security",
		"/groups", "/incident", "/transitions", "/table-locks", "/sizes", "/locate", "/tables/{table}/regions",
		"/schema", "/schema/{table}", "/anomalies", "/events", "/zkdump",
	}
)

// document reads the description as another reader of OpenAPI does.
func document(t *testing.T, h http.Handler, path string) *openapi3.T {
	t.Helper()
	w := apitest.Ask(h, path)
	doc, err := openapi3.NewLoader().LoadFromData(w.Body.Bytes())
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return doc
}

func TestDescription(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	h := api.Handler((*front.Lookout)(apitest.Watched(t, apitest.Furnished())), api.Options{Version: "1.2.3"})
	doc := document(t, h, "/v1/openapi.json")
	if doc.OpenAPI != "3.1.0" || doc.Info.Version != "1.2.3" {
		t.Errorf("OpenAPI %s of version %s", doc.OpenAPI, doc.Info.Version)
	}
	want := slices.Clone(served)
	for _, name := range servedOfClusters {
		want = append(want, clusterPath+name)
	}
	slices.Sort(want)
	for _, path := range []string{"/v1/openapi.json", "/v1/openapi.yaml"} {
		if got := slices.Sorted(maps.Keys(document(t, h, path).Paths.Map())); !slices.Equal(got, want) {
			t.Errorf("%s describes\n%s\nwant\n%s", path, got, want)
		}
	}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			if method != http.MethodGet || op.OperationID == "" || op.Summary == "" {
				t.Errorf("%s %s: id %q, summary %q", method, path, op.OperationID, op.Summary)
			}
		}
	}
}

// TestAnswersFitTheirSchemas asks for everything, of a cluster that has some of
// everything, of one that has nothing, and of a quorum that is away.
func TestAnswersFitTheirSchemas(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, c := range []struct {
		name    string
		cluster string
		quorum  func() *sourcetest.Quorum
	}{
		{"furnished", "hbase", apitest.Furnished},
		{"bare", "a%2Fb", apitest.Furnished},
		{"silent", "hbase", func() *sourcetest.Quorum {
			q := apitest.Furnished()
			q.Conceal(apitest.ErrSilent)
			return q
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			q := c.quorum()
			l := apitest.Watched(t, q, "/hbase", "/a/b")
			h := api.Handler((*front.Lookout)(l), api.Options{})
			q.Delete("/hbase/rs/" + apitest.RS2.String())
			q.Put("/hbase/table/a", []byte{}, 0)
			apitest.Reach(t, l, func() bool { return len(l.Model().Events(0, 9).Events) > 1 })
			doc := document(t, h, "/v1/openapi.json")
			for path := range doc.Paths.Map() {
				fits(t, doc, h, path, strings.NewReplacer("{cluster}", c.cluster, "{table}", "ns:a").Replace(path))
			}
			q.Go(apitest.ErrGone)
			apitest.Reach(t, l, func() bool { return l.State().Problem != "" })
			for path := range doc.Paths.Map() {
				fits(t, doc, h, path, strings.NewReplacer("{cluster}", c.cluster, "{table}", "ns:a").Replace(path))
			}
		})
	}
}

func TestLookupsFitTheirSchemas(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	hbase := fakehbase.Start(t)
	hbase.Stock(apitest.RS1, apitest.Dead)
	l := apitest.Looking(t, hbase.Meta, hbase.Master)
	h := api.Handler((*front.Lookout)(l), api.Options{})
	doc := document(t, h, "/v1/openapi.json")
	for path, target := range map[string]string{
		"/locate": "locate?table=orders&row=h", "/tables/{table}/regions": "tables/orders/regions",
		"/schema": "schema", "/schema/{table}": "schema/orders",
	} {
		fits(t, doc, h, clusterPath+path, "/v1/clusters/hbase/"+target)
	}
}

// fits checks one answer against what is said about it.
func fits(t *testing.T, doc *openapi3.T, h http.Handler, path, target string) {
	t.Helper()
	if path == "/v1/znode" {
		target += "?path=/hbase/master"
	}
	if strings.HasSuffix(path, "/locate") && !strings.Contains(target, "?") {
		target += `?table=ns:a&row=%5Cx00`
	}
	w := apitest.Ask(h, target)
	op := doc.Paths.Value(path).Get
	answer := op.Responses.Status(w.Code)
	if answer == nil {
		answer = op.Responses.Default()
	}
	if answer == nil {
		t.Errorf("%s: %d is not described", target, w.Code)
		return
	}
	kind, _, _ := strings.Cut(w.Header().Get("Content-Type"), ";")
	media := answer.Value.Content[kind]
	if media == nil {
		t.Errorf("%s: %d %s is not described", target, w.Code, kind)
		return
	}
	if !strings.HasSuffix(kind, "json") || media.Schema == nil {
		return
	}
	var value any
	if err := json.Unmarshal(w.Body.Bytes(), &value); err != nil {
		t.Errorf("%s: %v", target, err)
		return
	}
	if err := media.Schema.Value.VisitJSON(value, openapi3.EnableJSONSchema2020(), openapi3.MultiErrors()); err != nil {
		t.Errorf("%s: %v", target, err)
	}
}

// words are the properties that are one of a few texts, which tags of the structs repeat.
var words = []struct {
	schema, property string
	one              []any
}{
	{"LookoutState", "phase", []any{monitor.Starting, monitor.Watching, monitor.Gone}},
	{"Keeping", "availability", []any{hbasemodel.Kept, hbasemodel.Absent, hbasemodel.NotKept}},
	{"Cluster", "flavour", []any{hbasemodel.Flavour1, hbasemodel.Flavour2, hbasemodel.Flavour3, hbasemodel.FlavourMixed,
		hbasemodel.FlavourUnknown}},
	{"Cluster", "access", []any{hbasemodel.AccessOpen, hbasemodel.AccessSecured, hbasemodel.AccessMixed,
		hbasemodel.AccessUnknown}},
	{"Leaver", "role", []any{hbasemodel.RoleMaster, hbasemodel.RoleBackupMaster, hbasemodel.RoleRegionServer}},
	{"Leaver", "cause", causes},
	{"Leaver", "connection", []any{hbasemodel.ConnectionOpen, hbasemodel.ConnectionEnded}},
	{"Term", "cause", causes},
	{"Session", "role", []any{hbasemodel.RoleMaster, hbasemodel.RoleBackupMaster, hbasemodel.RoleRegionServer,
		hbasemodel.RoleTool, hbasemodel.RoleClient}},
	{"Anomaly", "severity", severities},
	{"Rule", "severity", severities},
	{"About", "kind", []any{"hquorum", "zookeeper"}},
	{"Place", "liveness", []any{locate.Unknown, locate.Live, locate.Gone}},
	{"Left", "cause", causes},
	{"LookoutChange", "cause", causes},
	{"LookoutChange", "kind", []any{hbasemodel.ZnodeCreated, hbasemodel.ZnodeDeleted, hbasemodel.DataSet,
		hbasemodel.ACLSet}},
}

var (
	causes = []any{
		hbasemodel.CauseClosed, hbasemodel.CauseExpired, hbasemodel.CauseWithdrawn, hbasemodel.CauseDeleted,
		hbasemodel.CauseShimDied, hbasemodel.CauseUnknown,
	}
	severities = []any{doctor.Critical, doctor.Warning, doctor.Info}
)

// A schema that says nothing fits everything: what is in an answer is named in it.
func TestSchemasSayWhatThereIs(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	doc := document(t, api.Handler((*front.Lookout)(apitest.Watched(t, apitest.Furnished())), api.Options{}),
		"/v1/openapi.json")
	schema := doc.Components.Schemas["ListRegionServer"].Value
	rows := schema.Properties["rows"].Value.Items.Value
	for name, kind := range map[string]string{"server": "string", "session": "string", "draining": "boolean",
		"since": "string", "origin": "object"} {
		if p := rows.Properties[name]; p == nil || !p.Value.Type.Is(kind) {
			t.Errorf("%s of a region server is not described as a %s", name, kind)
		}
	}
	for _, w := range words {
		if p := doc.Components.Schemas[w.schema].Value.Properties[w.property]; p == nil ||
			fmt.Sprint(p.Value.Enum) != fmt.Sprint(w.one) {
			t.Errorf("%s of %s is not one of %v", w.property, w.schema, w.one)
		}
	}
	list := map[string]any{"state": map[string]any{}, "rows": []any{map[string]any{"draining": "perhaps"}}}
	if schema.VisitJSON(list, openapi3.EnableJSONSchema2020()) == nil {
		t.Error("anything fits")
	}
}
