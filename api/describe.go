package api

import (
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// The tags group the operations in the description.
const (
	tagQuorum  = "quorum"
	tagCluster = "cluster"
	tagEvents  = "events"
	tagZnodes  = "znodes"
	tagLookups = "lookups"
)

// config is huma's, without the pages and links that it would add: they load
// scripts from elsewhere.
func config(version string) huma.Config {
	format := huma.Format{Marshal: marshal, Unmarshal: json.Unmarshal} // also of what ends in +json
	if version == "" {
		version = "unknown"
	}
	return huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title:       "hquorum",
				Version:     version,
				Description: "The state that HBase keeps in its quorum, decoded. Read-only. Views are answered from memory and say in state how old they are; errors are problems of RFC 9457.",
			},
			Tags: []*huma.Tag{
				{Name: tagQuorum, Description: "The quorum and its clients."},
				{Name: tagCluster, Description: "One HBase cluster, by its parent znode."},
				{Name: tagLookups, Description: "What is not in the quorum: HBase's own servers are asked, within seconds. A problem's errors say what is unreachable (location unreachable) and what to look at (location check); its type says what kind it is."},
				{Name: tagEvents, Description: "What happened, as a list or as a stream of server-sent events."},
				{Name: tagZnodes, Description: "The tree itself, decoded where it is HBase's."},
			},
			Components: &huma.Components{Schemas: huma.NewMapRegistry("#/components/schemas/", schemaName)},
		},
		Formats:                      map[string]huma.Format{"application/json": format, "json": format},
		DefaultFormat:                "application/json",
		RejectUnknownQueryParameters: true,
	}
}

// marshal writes v, or says that it cannot: time.Time refuses years beyond 9999,
// which only a broken quorum tells.
func marshal(w io.Writer, v any) error {
	out := json.NewEncoder(w)
	out.SetEscapeHTML(false)
	err := out.Encode(v)
	if b, ok := w.(*buffer); ok && err != nil {
		b.fail(err)
		return nil
	}
	return err
}

// schemaNames has the published names of the schemas that are not named after their types. Generated clients use them.
var schemaNames = map[reflect.Type]string{
	reflect.TypeFor[hbasemodel.State]():        "LookoutState",
	reflect.TypeFor[doctor.Verdict]():          "LookoutVerdict",
	reflect.TypeFor[doctor.Ended]():            "LookoutEnded",
	reflect.TypeFor[apitypes.Change]():         "LookoutChange",
	reflect.TypeFor[apitypes.Field]():          "LookoutField",
	reflect.TypeFor[apitypes.Members]():        "LookoutMembers",
	reflect.TypeFor[apitypes.Other]():          "LookoutOther",
	reflect.TypeFor[apitypes.DescribedEvent](): "Happening",
	reflect.TypeFor[RegionServers]():           "ListRegionServer",
	reflect.TypeFor[apitypes.Outage]():         "Episode",
}

// schemaName names the schema of a type. Those of monitor and catalog get a prefix, because hbasemodel has some of the
// same names.
func schemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case schemaNames[t] != "":
		return schemaNames[t]
	case strings.HasSuffix(t.PkgPath(), "/monitor"):
		return "Lookout" + name
	case strings.HasSuffix(t.PkgPath(), "/catalog"):
		return "Catalog" + name
	}
	return name
}

// operationIDs turns the path of an operation into its ID.
var operationIDs = strings.NewReplacer(
	clusterPath, "cluster", "/v1/", "", "/{table}", "-of", "/{server}", "-of", "/", "-", ".", "-")

// operation is a GET.
func operation(path, tag, summary string) huma.Operation {
	return huma.Operation{
		OperationID: operationIDs.Replace(path), Method: http.MethodGet, Path: path, Summary: summary,
		Tags: []string{tag},
	}
}

// describe serves the description of all operations that are registered so far.
func describe(api huma.API, mux *http.ServeMux) {
	doc := api.OpenAPI()
	forms := []struct {
		path, kind string
		write      func() ([]byte, error)
	}{
		{"/v1/openapi.json", "application/openapi+json", doc.MarshalJSON},
		{"/v1/openapi.yaml", "application/openapi+yaml", doc.YAML},
	}
	for _, d := range forms {
		op := operation(d.path, tagQuorum, "The OpenAPI description of this API")
		op.Responses = map[string]*huma.Response{"200": {
			Description: "OK", Content: map[string]*huma.MediaType{d.kind: {}},
		}}
		doc.AddOperation(&op)
	}
	for _, d := range forms {
		write := sync.OnceValues(d.write) // it would delay every start of a server
		mux.HandleFunc("GET "+d.path, func(w http.ResponseWriter, _ *http.Request) {
			text, err := write()
			if err != nil {
				Refuse(w, http.StatusInternalServerError, err.Error())
				return
			}
			w.Header().Set("Content-Type", d.kind)
			w.Write(text)
		})
	}
}
