package fakehbase

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// Region is a row of hbase:meta.
type Region struct {
	Table      payload.TableName
	Start, End string
	ID         int64              // 0 means a fixed time in 2026
	Encoded    string             // the encoded name, if it matters
	Server     payload.ServerName // the zero value means unassigned
	State      string             // empty means no state, as before HBase 2.0
	Split      bool               // the region was split, and its daughters have its rows
	Broken     bool               // the row's regioninfo cannot be decoded
	Leftover   bool               // the row has no regioninfo
}

// Closed is the State of a disabled table's regions. Their rows still name their last servers.
const Closed = "CLOSED"

const defaultTime = 1772359200000

// name returns the region's name. By default, the encoded name is derived from the ID, or else from the start key.
func (r Region) name() string {
	encoded := cmp.Or(r.ID, int64(binary.BigEndian.Uint32(append([]byte(r.Start), 0, 0, 0, 0))))
	suffix := cmp.Or(r.Encoded, fmt.Sprintf("%032x", encoded))
	return fmt.Sprintf("%s,%s,%d.%s.", r.Table, r.Start, cmp.Or(r.ID, defaultTime), suffix)
}

// Cells returns the cells of the row.
func (r Region) Cells() []hbaserpc.Cell {
	cell := func(family, qualifier string, value []byte) hbaserpc.Cell {
		return hbaserpc.Cell{
			Row: []byte(r.name()), Family: []byte(family), Qualifier: []byte(qualifier), Type: hbaserpc.CellPut,
			Value: value,
		}
	}
	info := hbaserpc.RegionInfo{
		ID: cmp.Or(r.ID, defaultTime), Table: r.Table, Start: []byte(r.Start), End: []byte(r.End), Split: r.Split,
		Offline: r.Split,
	}
	value := info.Append([]byte("PBUF"))
	if r.Broken {
		value = value[1:]
	}
	cells := []hbaserpc.Cell{cell("info", "regioninfo", value)}
	if r.Leftover {
		cells = nil
	}
	if r.Server.Host != "" {
		cells = append(cells,
			cell("info", "server", []byte(r.Server.Address())),
			cell("info", "serverstartcode", binary.BigEndian.AppendUint64(nil, uint64(r.Server.StartCode))))
	}
	if r.State != "" {
		cells = append(cells, cell("info", "state", []byte(r.State)))
	}
	return append(cells, cell("table", "state", []byte("of another family")))
}

// Before registers f to be called before each scan request to hbase:meta is answered. If f returns an error,
// that becomes the answer.
func (h *HBase) Before(f func(*hbaserpc.ScanRequest) error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.beforeScan = f
}

// Page sets the number of rows in each answer of hbase:meta. 0 means all rows.
func (h *HBase) Page(rows int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pageRows = rows
}

// Closed returns the number of scanners of hbase:meta that were closed before their end.
func (h *HBase) Closed() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.closedScanners
}

func (h *HBase) scan(
	_ context.Context, call *hbaserpc.Call, in *hbaserpc.ScanRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	h.mu.Lock()
	h.scans++
	before := h.beforeScan
	h.mu.Unlock()
	if before != nil {
		if err := before(in); err != nil {
			return nil, nil, err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	end := &hbaserpc.ScanResponse{MoreResults: new(bool)}
	switch {
	case in.Scan == nil && in.CloseScanner:
		h.closedScanners++
		return end, nil, nil
	case in.Scan == nil:
		return h.page(int(*in.ScannerID))
	case len(in.Scan.StartRow) == 0 && len(in.Scan.Columns) == 1:
		return h.scanFamily(string(in.Scan.Columns[0].Family))
	case string(in.Region.Name) != "hbase:meta,,1" || !call.TakesBlocks || len(in.Scan.Columns) != 1 ||
		string(in.Scan.Columns[0].Family) != "info":
		return nil, nil, fmt.Errorf("asked for %+v", in)
	}
	from := in.Scan.StartRow
	if len(from) > math.MaxInt16 {
		return nil, nil, fmt.Errorf("a start row of %d bytes", len(from))
	}
	first, last := bytes.IndexByte(from, ','), bytes.LastIndexByte(from, ',')
	table, start, id := string(from[:first]), string(from[first+1:max(last, first+1)]), string(from[last+1:])
	if !in.Scan.Reversed {
		if id != "" || string(in.Scan.StopRow) != table+" ,," {
			return nil, nil, fmt.Errorf("from %q to %q", from, in.Scan.StopRow)
		}
		i := slices.IndexFunc(h.regions, func(r Region) bool { return r.Table.String() == table && r.Start >= start })
		if i >= 0 {
			return h.page(i)
		}
		return end, nil, nil
	}
	if in.CloseScanner != (in.LimitOfRows == 1) {
		return nil, nil, fmt.Errorf("asked for %+v", in)
	}
	if !in.Scan.IncludeStopRow || string(in.Scan.StopRow) != table+",," || id != strings.Repeat("9", 14) {
		return nil, nil, fmt.Errorf("from %q to %q", from, in.Scan.StopRow)
	}
	for _, r := range slices.Backward(h.regions) {
		// Put the cells inside the message, which is the other form that servers use.
		if r.Table.String() == table && r.Start <= start && (in.LimitOfRows == 0 || end.Results == nil) {
			end.Results = append(end.Results, hbaserpc.Result{Cells: r.Cells()})
		}
	}
	return end, nil, nil
}

// scanFamily returns one answer with a whole family of hbase:meta.
func (h *HBase) scanFamily(family string) (hbaserpc.Message, []hbaserpc.Cell, error) {
	out := &hbaserpc.ScanResponse{MoreResults: new(bool)}
	if family == "info" {
		for _, r := range h.regions {
			out.Results = append(out.Results, hbaserpc.Result{Cells: r.Cells()})
		}
		return out, nil, nil
	}
	for _, s := range h.tables {
		out.Results = append(out.Results, hbaserpc.Result{Cells: []hbaserpc.Cell{{
			Row: []byte(s.Table.String()), Family: []byte(family), Qualifier: []byte("state"), Type: hbaserpc.CellPut,
			Value: []byte{8, byte(h.states[s.Table])}, // HBase.proto's TableState
		}}})
	}
	return out, nil, nil
}

// page returns one answer with rows of a table, starting at the i-th row of hbase:meta.
func (h *HBase) page(i int) (hbaserpc.Message, []hbaserpc.Cell, error) {
	out, cells := &hbaserpc.ScanResponse{MoreResults: new(bool)}, []hbaserpc.Cell(nil)
	table := h.regions[i].Table
	for n := 0; i < len(h.regions) && h.regions[i].Table == table; i++ {
		if n++; h.pageRows > 0 && n > h.pageRows {
			next := uint64(i)
			*out.MoreResults, out.ScannerID = true, &next
			break
		}
		row := h.regions[i].Cells()
		out.CellsPerResult = append(out.CellsPerResult, uint32(len(row)))
		cells = append(cells, row...)
	}
	return out, cells, nil
}
