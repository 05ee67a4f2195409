package locate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// The parts of hbase:meta's rows (HConstants).
const (
	lastID       = "99999999999999" // sorts behind every region's id
	rowsAtOnce   = 500
	bytesAtOnce  = 2 << 20
	catalog      = "info"
	magic        = "PBUF"
	maxRowLength = 32767
)

var catalogOnly = []hbaserpc.Column{{Family: []byte(catalog)}}

// searchKey returns the key of hbase:meta at which a region with this start and id would be. Such a key is itself a
// row, so the longest rows are cut. That changes no result, because the name of a region has to fit too: with its id
// and its hash, it leaves even less room for its start.
func searchKey(table string, start []byte, id string) []byte {
	room := max(maxRowLength-len(table)-len(",,"+lastID), 0)
	return slices.Concat([]byte(table+","), start[:min(len(start), room)], []byte(","+id))
}

// regionBefore asks for the last region of a table that does not start behind the
// row: hbase:meta, read backwards from where a region that begins there would be.
func regionBefore(table payload.TableName, row []byte) *hbaserpc.ScanRequest {
	name, one := table.String(), uint32(1)
	start := searchKey(name, row, lastID)
	return &hbaserpc.ScanRequest{
		Region: &hbaserpc.MetaRegion,
		Scan: &hbaserpc.Scan{
			Columns: catalogOnly, StartRow: start, StopRow: []byte(name + ",,"), IncludeStopRow: true,
			Reversed: true, Caching: 1, MaxVersions: 1, ReadType: hbaserpc.ReadPread,
		},
		NumberOfRows: &one, LimitOfRows: 1, CloseScanner: true, Heartbeats: true,
	}
}

// regionsBefore opens a scanner that begins like regionBefore, and continues to the table's first row.
func regionsBefore(table payload.TableName, row []byte) *hbaserpc.ScanRequest {
	const atOnce = 16
	in := regionBefore(table, row)
	in.Scan.Caching, *in.NumberOfRows, in.LimitOfRows, in.CloseScanner = atOnce, atOnce, 0, false
	return in
}

// regionsFrom opens a scanner over the regions of a table. A blank sorts before all
// that a table's name may go on with.
// With from, only of those that start there or behind it.
func regionsFrom(table payload.TableName, from []byte, atOnce int) *hbaserpc.ScanRequest {
	name, many := table.String(), uint32(min(atOnce, rowsAtOnce))
	start := searchKey(name, from, "")
	return &hbaserpc.ScanRequest{
		Region: &hbaserpc.MetaRegion,
		Scan: &hbaserpc.Scan{
			Columns: catalogOnly, StartRow: start, StopRow: []byte(name + " ,,"),
			Caching: many, MaxResultSize: bytesAtOnce, MaxVersions: 1,
		},
		NumberOfRows: &many, Heartbeats: true,
	}
}

// asker asks the server of hbase:meta.
type asker struct {
	rpc    *hbaserpc.Client
	server payload.ServerName
}

// one returns the region of a row. The nearest row of hbase:meta is usually enough. If that is a split parent or a
// leftover, a merged region that starts before it may have the row.
func (ask asker) one(ctx context.Context, table payload.TableName, row []byte) (*Region, error) {
	_, rows, err := hbaseclient.Scan(ctx, ask.rpc, ask.server, regionBefore(table, row))
	if err != nil {
		return nil, err
	}
	s := search{table: table, row: row}
	if len(rows) > 0 && s.skips(rows[0]) {
		if err := hbaseclient.EachRow(ctx, ask.rpc, ask.server, regionsBefore(table, row), s.skips); err != nil {
			return nil, err
		}
	}
	switch {
	case s.nearest == nil:
		return nil, cmp.Or(s.skipped, ErrNoTable)
	case !s.nearest.Contains(row):
		return nil, cmp.Or(s.skipped, fmt.Errorf("%w: %s ends at %q", ErrNoRegion, s.nearest.Encoded, s.nearest.End))
	}
	s.nearest.Source = ask.server
	return s.nearest, nil
}

// search reads hbase:meta backwards, up to the first row that is a region.
type search struct {
	table payload.TableName
	row   []byte

	nearest *Region
	skipped error // the first skipped row that would explain why no region has the row
}

// skips examines a row of hbase:meta, and reports whether the search must continue.
func (s *search) skips(cells []hbaserpc.Cell) bool {
	r, gone, err := parse(cells)
	switch {
	case errors.Is(err, errLeftover):
	case err != nil:
		s.skipped = cmp.Or(s.skipped, err)
	case r.Table != s.table:
		return false
	case !gone:
		s.nearest = r
		return false
	case s.skipped == nil:
		s.skipped = fmt.Errorf("%w: %s was split, and its daughters are not there yet", ErrNoRegion, r.Encoded)
	}
	return true
}

// part gives so many of the regions that start at from or behind it, or all that
// there are, in the order of their rows, without those that were split. Only from the
// beginning on none is ErrNoTable. It skips rows that it cannot parse.
func (ask asker) part(ctx context.Context, table payload.TableName, from []byte, most int) ([]*Region, error) {
	var regions []*Region
	var broken error
	scan := regionsFrom(table, from, most)
	err := hbaseclient.EachRow(ctx, ask.rpc, ask.server, scan, func(cells []hbaserpc.Cell) bool {
		r, gone, err := parse(cells)
		switch {
		case errors.Is(err, errLeftover):
		case err != nil:
			broken = err
		case !gone && r.Table == table:
			r.Source = ask.server
			regions = append(regions, r)
		}
		return len(regions) < most
	})
	if err != nil {
		return nil, err
	}
	if len(regions) == 0 && len(from) == 0 {
		return nil, cmp.Or(broken, ErrNoTable)
	}
	return regions, nil
}

// errLeftover is parse's error for a row that describes no region. A late write to a deleted row leaves one.
var errLeftover = fmt.Errorf("%w: a row of hbase:meta has no regioninfo", hbaserpc.ErrMalformed)

// parse reads a row of hbase:meta. gone says that the region is one no more: it was
// split, and its daughters have its rows.
func parse(cells []hbaserpc.Cell) (r *Region, gone bool, err error) {
	if len(cells) == 0 {
		return nil, false, fmt.Errorf("%w: a row without cells", hbaserpc.ErrMalformed)
	}
	name := cells[0].Row
	broken := func(what string, value []byte) (*Region, bool, error) {
		return nil, false, fmt.Errorf("%w: hbase:meta's row %q: %s: %q", hbaserpc.ErrMalformed, name, what, value)
	}
	r = &Region{Name: bytes.Clone(name), Encoded: (&hbaserpc.RegionSpecifier{Name: name}).EncodedName()}
	var info hbaserpc.RegionInfo
	told, start := false, int64(payload.NoStartCode)
	for _, c := range cells {
		if string(c.Family) != catalog {
			continue
		}
		switch string(c.Qualifier) {
		case "regioninfo":
			body, ok := bytes.CutPrefix(c.Value, []byte(magic))
			if !ok || info.Decode(body) != nil {
				return broken("regioninfo", c.Value)
			}
			told = true
		case "server":
			if len(c.Value) == 0 {
				continue
			}
			var err error
			if r.Server, err = payload.ParseAddress(string(c.Value)); err != nil {
				return broken("server", c.Value)
			}
		case "serverstartcode":
			if len(c.Value) == 8 {
				start = int64(binary.BigEndian.Uint64(c.Value))
			}
		case "state":
			r.State = string(c.Value)
		}
	}
	if !told {
		return nil, false, errLeftover
	}
	if r.Server.Host != "" {
		r.Server.StartCode = start
	}
	r.Table, r.ID = info.Table, info.ID
	r.Start, r.End = append([]byte{}, info.Start...), append([]byte{}, info.End...)
	return r, info.Offline || info.Split, nil
}
