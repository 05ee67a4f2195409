package dashboard

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/locate"
)

// fewRegions is how many regions of a table are shown at once.
const fewRegions = 200

// lookup is what HBase's servers say of a table. They are asked once for a page, and
// both at a time.
type lookup struct {
	table     *catalog.Table
	tableErr  error
	places    []apitypes.Place
	next      []byte
	placesErr error
}

var (
	errNoLookups   = errors.New("look-ups are not served here")
	errBadRow      = errors.New(`the row has a backslash without xNN: write a backslash itself as \x5C`)
	errNotRecorded = errors.New("schemas and regions are not recorded in the history")
)

// TableName returns the requested table's name, without the spaces that were pasted with it.
func (v *pageView) TableName() string { return strings.TrimSpace(v.Ask("name")) }

// ask asks for the table and the regions that the page is about.
func (v *pageView) ask() *lookup {
	if v.lookup != nil {
		return v.lookup
	}
	v.lookup = &lookup{}
	l, a := v.lookup, v.board.atlas
	table, err := locate.ParseTable(v.TableName())
	switch {
	case a == nil && v.IsPast():
		err = errNotRecorded
	case a == nil:
		err = errNoLookups
	}
	if err != nil {
		l.tableErr, l.placesErr = err, err
		return l
	}
	ctx, cancel := context.WithCancel(v.ctx)
	defer cancel()
	var asking supervisor.Group
	asking.Go(ctx, func() { l.table, l.tableErr = a.Table(ctx, v.Cluster, table) })
	asking.Go(ctx, func() {
		var from, row payload.Bytes
		err := errors.Join(from.UnmarshalText([]byte(v.Ask("from"))), row.UnmarshalText([]byte(v.Ask("row"))))
		if err != nil {
			l.placesErr = errBadRow
			return
		}
		if len(row) > 0 {
			var at apitypes.Place
			at, l.placesErr = a.Locate(ctx, v.Cluster, table, row, true)
			l.places = []apitypes.Place{at}
			return
		}
		l.places, l.next, l.placesErr = a.Regions(ctx, v.Cluster, table, from, fewRegions)
	})
	asking.Wait()
	return l
}

// missesTable reports whether the page is about a table that HBase has not, or cannot have.
func (v *pageView) missesTable() bool {
	if v.Page.path != "table" || v.Snapshot == nil || v.ask().table != nil {
		return false
	}
	err := errors.Join(v.lookup.tableErr, v.lookup.placesErr)
	return errors.Is(err, locate.ErrNoTable) || errors.Is(err, locate.ErrTableName)
}

// fault is an error as a page shows it.
type fault struct{ Problem, Check string }

func newFault(err error) *fault {
	if err == nil {
		return nil
	}
	explained := regions.Explain(err)
	return &fault{explained.Problem, explained.Check}
}

// familyRow is a column family with what of it somebody set, and what is default.
type familyRow struct {
	Name         string
	Set, Default []string
}

// Schema gives what a table looks like.
func (v *pageView) Schema() (any, error) {
	l := v.ask()
	d := struct {
		Name     string
		State    string
		Fault    *fault
		Table    *catalog.Table
		Set      []string
		Families []familyRow
		Shell    string
	}{Name: v.TableName(), Fault: newFault(l.tableErr), Table: l.table}
	if l.table == nil {
		for _, t := range v.Snapshot.Tables.Rows {
			if t.Name == d.Name && v.IsPast() {
				d.State = stateOf(t)
			}
		}
		return d, nil
	}
	d.State = l.table.State
	d.Set, _ = attributes(l.table.Attributes, l.table.Configuration)
	for _, f := range l.table.Families {
		row := familyRow{Name: f.Name}
		row.Set, row.Default = attributes(f.Attributes, f.Configuration)
		d.Families = append(d.Families, row)
	}
	var shell strings.Builder
	if err := l.table.Shell(&shell); err != nil {
		return nil, err
	}
	d.Shell = shell.String()
	return d, nil
}

// attributes are NAME = VALUE.
func attributes(all []catalog.Attribute, configuration []catalog.Setting) (set, usual []string) {
	for _, a := range all {
		if text := a.Name + " = " + a.Value; a.Default {
			usual = append(usual, text)
		} else {
			set = append(set, text)
		}
	}
	for _, s := range configuration {
		set = append(set, s.Name+" = "+s.Value)
	}
	return set, usual
}

// Regions gives where a table's regions are, or where one row is.
func (v *pageView) Regions() any {
	l := v.ask()
	d := struct {
		Name, Row string
		Fault     *fault
		Rows      []apitypes.Place
		Unserved  int
		Changing  int    // regions that are being split, merged or moved
		Disabled  bool   // so that no region is meant to be served
		First     string // a link, empty on the first page
		Next      string
	}{Name: v.TableName(), Row: v.Ask("row"), Fault: newFault(l.placesErr), Rows: l.places}
	if d.Fault != nil {
		return d
	}
	d.Disabled = l.table != nil && l.table.State == payload.TableDisabled.String()
	for _, at := range l.places {
		if at.Transition != "" {
			d.Changing++
		} else if at.Problem != "" {
			d.Unserved++
		}
	}
	if d.Row == "" && v.Ask("from") != "" {
		d.First = v.To("table", "name", d.Name)
	}
	if l.next != nil {
		d.Next = v.To("table", "name", d.Name, "from", binary(l.next))
	}
	return d
}

// share is the part of a table that one server has.
type share struct {
	Server string
	hbasemodel.Load
}

// spread is how a table's regions and their load are spread over the servers.
type spread struct {
	part[share]
	Total *hbasemodel.Load
	// Busiest is nil if no region is known to get requests.
	Busiest *hbasemodel.RegionLoad
	// MostRegions and MostRequests are the highest figures of any server.
	MostRegions  int
	MostRequests float64
}

// Spread returns a page of the table's servers, the busiest first.
func (v *pageView) Spread() (spread, error) {
	regions, err := v.regionLoads(sourceapi.RegionFilter{Table: v.TableName()})
	if err != nil {
		return spread{}, err
	}
	s, byServer := spread{Total: v.tableLoad(v.TableName())}, map[string]share{}
	for _, r := range regions.Rows {
		one := byServer[r.Server]
		one.Server, one.Regions, one.Bytes = r.Server, one.Regions+1, one.Bytes+r.Bytes
		if r.Rates != nil {
			one.Requests = new(one.KnownRequests() + r.Rates.Total())
		}
		byServer[r.Server] = one
		s.MostRegions, s.MostRequests = max(s.MostRegions, one.Regions), max(s.MostRequests, one.KnownRequests())
		if r.Rates.Total() > 0 && (s.Busiest == nil || sourceapi.BusiestFirst(r, s.Busiest) < 0) {
			s.Busiest = r
		}
	}
	all := slices.SortedFunc(maps.Values(byServer), func(a, b share) int {
		return cmp.Or(cmp.Compare(b.KnownRequests(), a.KnownRequests()), b.Regions-a.Regions,
			cmp.Compare(a.Server, b.Server))
	})
	s.Keeping = regions.Keeping
	s.Rows, s.Paging = pagedBy(v, "servers", sharesPerPage, all, nil)
	return s, nil
}

const sharesPerPage = 10

// KnownRequests returns the requests per second, or 0.
func (s share) KnownRequests() float64 { return *cmp.Or(s.Requests, new(0.0)) }

// binary writes bytes as HBase's tools do.
func binary(b payload.Bytes) string {
	text, _ := b.MarshalText() // never fails
	return string(text)
}
