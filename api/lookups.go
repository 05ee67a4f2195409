package api

import (
	"context"
	"errors"
	"fmt"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/web/params"
	"github.com/hquorum/hquorum/locate"
)

// Located is the answer to …/locate.
type Located struct {
	State hbasemodel.State `json:"state"`
	// Region is where the row is, as far as hbase:meta and the quorum know.
	Region apitypes.Place `json:"region"`
}

// Regions is the answer to …/tables/{table}/regions.
type Regions struct {
	State hbasemodel.State `json:"state"`
	// Next is to be asked for as from, nil where there are no more.
	Next *payload.Bytes   `json:"next,omitempty" doc:"ask for the next page with from=this; missing on the last"`
	Rows []apitypes.Place `json:"rows" doc:"in the order of their rows"`
}

// Schema is the answer to …/schema/{table}.
type Schema struct {
	State hbasemodel.State `json:"state"`
	Table *catalog.Table   `json:"table"`
}

// Schemas is the answer to …/schema.
type Schemas struct {
	State hbasemodel.State `json:"state"`
	Total int              `json:"total" doc:"how many tables match, on all pages"`
	Next  string           `json:"next,omitempty" doc:"ask for the next page with after=this; missing on the last"`
	Rows  []*catalog.Table `json:"rows"`
}

// someRow asks where a row is.
type someRow struct {
	params.ClusterInput
	Table string `query:"table" required:"true" maxLength:"1024" doc:"the table; with its namespace before a colon unless that is default" example:"orders"`
	Row   string `query:"row" maxLength:"131068" doc:"the row's key; bytes that are not text, and backslashes, as \\xNN" example:"user\\x00\\x01"`
	Fresh bool   `query:"fresh" doc:"ask hbase:meta, and bypass the cache"`
}

// someRegions asks for regions of a table.
type someRegions struct {
	params.TableInput
	From  string `query:"from" maxLength:"131068" doc:"only regions that start at or after this row: next of the previous page; \\xNN as for rows"`
	Limit int    `query:"limit" default:"1000" minimum:"1" maximum:"10000" doc:"the maximum number of rows"`
}

// someSchemas asks what tables look like.
type someSchemas struct {
	params.ClusterInput
	Prefix string `query:"prefix" doc:"only names with this prefix"`
	After  string `query:"after" doc:"only names after this one: next of the previous page"`
	Limit  int    `query:"limit" default:"100" minimum:"1" maximum:"1000" doc:"the maximum number of tables"`
}

// lookup registers what HBase's own servers are asked for.
func lookup[I any, P ofCluster[I], A any](s *service, api huma.API, path, summary string, answer func(context.Context, P) (*A, error)) {
	get(api, clusterPath+path, tagLookups, summary, func(ctx context.Context, in *I) (*A, error) {
		if s.atlas == nil {
			return nil, errNoLookups
		}
		a, err := answer(ctx, in)
		if refused := huma.StatusError(nil); err != nil && !errors.As(err, &refused) {
			return nil, s.astray(P(in).Parent(), err)
		}
		return a, err
	})
}

func (s *service) lookups(api huma.API) {
	lookup(s, api, "/locate", "The region of a row, its server, and whether that is up", func(ctx context.Context, in *someRow) (*Located, error) {
		table, row, err := where(in.Table, "query.table", in.Row, "query.row")
		if err != nil {
			return nil, err
		}
		at, err := s.atlas.Locate(ctx, in.Parent(), table, row, in.Fresh)
		return &Located{s.l.State(), at}, err
	})
	lookup(s, api, "/tables/{table}/regions", "The regions of a table, their servers, and whether those are up", func(ctx context.Context, in *someRegions) (*Regions, error) {
		table, from, err := where(in.Table, "path.table", in.From, "query.from")
		if err != nil {
			return nil, err
		}
		rows, next, err := s.atlas.Regions(ctx, in.Parent(), table, from, in.Limit)
		answer := &Regions{State: s.l.State(), Rows: full(rows)}
		if next != nil {
			answer.Next = (*payload.Bytes)(&next)
		}
		return answer, err
	})
	lookup(s, api, "/schema", "The column families and attributes of tables, from the active master", func(ctx context.Context, in *someSchemas) (*Schemas, error) {
		page, err := s.atlas.Tables(ctx, in.Parent(), catalog.Some{Prefix: in.Prefix, After: in.After, Limit: in.Limit})
		if err != nil {
			return nil, err
		}
		return &Schemas{State: s.l.State(), Total: page.Total, Next: page.Next, Rows: full(page.Rows)}, nil
	})
	lookup(s, api, "/schema/{table}", "The schema of a table, from the active master",
		func(ctx context.Context, in *params.TableInput) (*Schema, error) {
			table, _, err := where(in.Table, "path.table", "", "")
			if err != nil {
				return nil, err
			}
			t, err := s.atlas.Table(ctx, in.Parent(), table)
			return &Schema{s.l.State(), t}, err
		})
}

var errNoLookups = huma.Error501NotImplemented("look-ups are not served here, because this server does not connect to HBase")

// where reads a table's name and a row's key, which stand at these places.
func where(name, nameAt, text, textAt string) (table payload.TableName, row payload.Bytes, err error) {
	if table, err = locate.ParseTable(name); err != nil {
		return table, nil, huma.Error400BadRequest(err.Error(), &huma.ErrorDetail{Location: nameAt, Message: "not the name of a table", Value: name})
	}
	if err := row.UnmarshalText([]byte(text)); err != nil {
		return table, nil, huma.Error400BadRequest(fmt.Sprintf(`the row %q: %v; a backslash itself is \x5C`, text, err), &huma.ErrorDetail{Location: textAt, Message: "not a row", Value: text})
	}
	return table, row, nil
}

// astray turns an error of a look-up into a problem, which says what is unreachable and
// what to check.
func (s *service) astray(parent string, err error) error {
	f := regions.Explain(err)
	var details []error
	if f.What != "" {
		d := &huma.ErrorDetail{Location: "unreachable", Message: f.What}
		if f.Server.Host != "" {
			d.Value = f.Server.String()
		}
		details = append(details, d)
	}
	if f.Check != "" {
		details = append(details, &huma.ErrorDetail{Location: "check", Message: f.Check})
	}
	status := 503
	switch f.Kind {
	case regions.NoCluster:
		return s.unknown(parent)
	case regions.NoTable:
		status = 404
	case regions.Protected:
		status = 403
	case regions.BadQuestion:
		status = 400
	}
	problem := huma.NewError(status, f.Problem, details...)
	if m, ok := problem.(*huma.ErrorModel); ok {
		m.Type = "urn:hquorum:" + string(f.Kind)
	}
	if status == 503 {
		return shortly(problem)
	}
	return problem
}
