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

// The routes that the API serves. Those in servedClusterPaths are relative to clusterPath.
var (
	servedPaths = []string{
		"/v1/state", "/v1/status", "/v1/about", "/v1/rules", "/v1/clusters", "/v1/events", "/v1/sessions",
		"/v1/watches", "/v1/watchers", "/v1/traffic", "/v1/others",
		"/v1/members", "/v1/znode", "/v1/tree", "/v1/history", "/v1/diff", "/v1/openapi.json", "/v1/openapi.yaml",
	}
	servedClusterPaths = []string{
		"", "/master", "/backup-masters", "/regionservers", "/dead", "/meta", "/tables", "/namespaces", "/replication",
		"/replication/orphans", "/procedures", "/switches", "/splitwal", "/recovering", "/draining", "/maintenance",
		"/security", "/regionservers/{server}/regions",
		"/groups", "/incident", "/transitions", "/table-locks", "/sizes", "/locate", "/tables/{table}/regions",
		"/schema", "/schema/{table}", "/anomalies", "/events", "/zkdump",
	}
)

// loadDocument loads and validates the OpenAPI description with an independent parser.
func loadDocument(t *testing.T, h http.Handler, path string) *openapi3.T {
	t.Helper()
	w := apitest.Ask(h, path)
	doc, err := openapi3.NewLoader().LoadFromData(w.Body.Bytes())
	if err != nil {
		t.Fatalf("loading %s: %v", path, err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Fatalf("validating %s: %v", path, err)
	}
	return doc
}

func TestDescriptionListsEveryRoute(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	h := api.Handler((*front.Lookout)(apitest.Monitor(t, apitest.SampleQuorum())), api.Options{Version: "1.2.3"})
	doc := loadDocument(t, h, "/v1/openapi.json")
	if doc.OpenAPI != "3.1.0" || doc.Info.Version != "1.2.3" {
		t.Errorf("OpenAPI %s of version %s", doc.OpenAPI, doc.Info.Version)
	}
	want := slices.Clone(servedPaths)
	for _, name := range servedClusterPaths {
		want = append(want, clusterPath+name)
	}
	slices.Sort(want)
	for _, path := range []string{"/v1/openapi.json", "/v1/openapi.yaml"} {
		if got := slices.Sorted(maps.Keys(loadDocument(t, h, path).Paths.Map())); !slices.Equal(got, want) {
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

// TestAnswersFitTheirSchemas requests every route: for a cluster with every kind of znode, for an empty cluster, and
// while the quorum is unreachable.
func TestAnswersFitTheirSchemas(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, c := range []struct {
		name    string
		cluster string
		quorum  func() *sourcetest.Quorum
	}{
		{"furnished", "hbase", apitest.SampleQuorum},
		{"bare", "a%2Fb", apitest.SampleQuorum},
		{"silent", "hbase", func() *sourcetest.Quorum {
			q := apitest.SampleQuorum()
			q.Conceal(apitest.ErrSilent)
			return q
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			placeholders := strings.NewReplacer("{cluster}", c.cluster, "{table}", "ns:a", "{server}", "a,1,2")
			q := c.quorum()
			l := apitest.Monitor(t, q, "/hbase", "/a/b")
			h := api.Handler((*front.Lookout)(l), api.Options{})
			q.Delete("/hbase/rs/" + apitest.RS2.String())
			q.Put("/hbase/table/a", []byte{}, 0)
			apitest.Await(t, l, func() bool { return len(l.Model().Events(0, 9).Events) > 1 })
			doc := loadDocument(t, h, "/v1/openapi.json")
			for path := range doc.Paths.Map() {
				checkResponse(t, doc, h, path, placeholders.Replace(path))
			}
			q.Go(apitest.ErrGone)
			apitest.Await(t, l, func() bool { return l.State().Problem != "" })
			for path := range doc.Paths.Map() {
				checkResponse(t, doc, h, path, placeholders.Replace(path))
			}
		})
	}
}

func TestLookupsFitTheirSchemas(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	hbase := fakehbase.Start(t)
	hbase.Stock(apitest.RS1, apitest.Dead)
	l := apitest.MonitorWithLookups(t, hbase.Meta, hbase.Master)
	h := api.Handler((*front.Lookout)(l), api.Options{})
	doc := loadDocument(t, h, "/v1/openapi.json")
	for path, target := range map[string]string{
		"/locate": "locate?table=orders&row=h", "/tables/{table}/regions": "tables/orders/regions",
		"/schema": "schema", "/schema/{table}": "schema/orders",
	} {
		checkResponse(t, doc, h, clusterPath+path, "/v1/clusters/hbase/"+target)
	}
}

// checkResponse checks one response against its schema in the description.
func checkResponse(t *testing.T, doc *openapi3.T, h http.Handler, path, target string) {
	t.Helper()
	if path == "/v1/znode" {
		target += "?path=/hbase/master"
	}
	if strings.HasSuffix(path, "/locate") && !strings.Contains(target, "?") {
		target += `?table=ns:a&row=%5Cx00`
	}
	w := apitest.Ask(h, target)
	op := doc.Paths.Value(path).Get
	response := op.Responses.Status(w.Code)
	if response == nil {
		response = op.Responses.Default()
	}
	if response == nil {
		t.Errorf("%s: %d is not described", target, w.Code)
		return
	}
	kind, _, _ := strings.Cut(w.Header().Get("Content-Type"), ";")
	media := response.Value.Content[kind]
	if media == nil {
		t.Errorf("%s: %d %s is not described", target, w.Code, kind)
		return
	}
	if !strings.HasSuffix(kind, "json") || media.Schema == nil {
		return
	}
	var value any
	if err := json.Unmarshal(w.Body.Bytes(), &value); err != nil {
		t.Errorf("%s: the answer is not JSON: %v", target, err)
		return
	}
	if err := media.Schema.Value.VisitJSON(value, openapi3.EnableJSONSchema2020(), openapi3.MultiErrors()); err != nil {
		t.Errorf("%s: the answer does not match its schema: %v", target, err)
	}
}

// enums lists the properties with a fixed set of values. Struct tags repeat those values, so they could get out of
// step.
var enums = []struct {
	schema, property string
	values           []any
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

// An empty schema would accept any response, so the schemas must name the fields that responses have.
func TestSchemasNameTheirFields(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	doc := loadDocument(t, api.Handler((*front.Lookout)(apitest.Monitor(t, apitest.SampleQuorum())), api.Options{}),
		"/v1/openapi.json")
	schema := doc.Components.Schemas["ListRegionServer"].Value
	rows := schema.Properties["rows"].Value.Items.Value
	for name, kind := range map[string]string{"server": "string", "session": "string", "draining": "boolean",
		"since": "string", "origin": "object"} {
		if p := rows.Properties[name]; p == nil || !p.Value.Type.Is(kind) {
			t.Errorf("%s of a region server is not described as a %s", name, kind)
		}
	}
	for _, w := range enums {
		if p := doc.Components.Schemas[w.schema].Value.Properties[w.property]; p == nil ||
			fmt.Sprint(p.Value.Enum) != fmt.Sprint(w.values) {
			t.Errorf("%s of %s is not one of %v", w.property, w.schema, w.values)
		}
	}
	list := map[string]any{"state": map[string]any{}, "rows": []any{map[string]any{"draining": "perhaps"}}}
	if schema.VisitJSON(list, openapi3.EnableJSONSchema2020()) == nil {
		t.Error("anything fits")
	}
}
