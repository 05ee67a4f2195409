package probe

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// A reader calls the ClientService of one server. Its methods take the full name of a region, and ask for no value.
type reader func(method string, in, out hbaserpc.Message) (hbaserpc.Block, error)

func (c *caller) reader(ctx context.Context, server payload.ServerName, timeout time.Duration) reader {
	return func(method string, in, out hbaserpc.Message) (hbaserpc.Block, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return c.patient.Call(ctx, server.Address(), hbaserpc.ClientService, method, in, nil, out)
	}
}

// refusing returns a reader that fails without a call.
func refusing(err error) reader {
	return func(string, hbaserpc.Message, hbaserpc.Message) (hbaserpc.Block, error) { return nil, err }
}

// scanOnce returns a request that opens a scanner, reads at most so many rows, and closes it.
func scanOnce(region string, scan *hbaserpc.Scan, rows uint32) *hbaserpc.ScanRequest {
	return &hbaserpc.ScanRequest{
		Region: &hbaserpc.RegionSpecifier{Name: []byte(region)}, Scan: scan, NumberOfRows: &rows, CloseScanner: true,
		Partials: true, Heartbeats: true, // so that the server gives up in time
	}
}

// readPoint returns a region's MVCC read point. The empty time range excludes all files, so the server reads no row.
func (r reader) readPoint(region string) (uint64, error) {
	var out hbaserpc.ScanResponse
	_, err := r("Scan", scanOnce(region, &hbaserpc.Scan{TimeRange: &hbaserpc.TimeRange{}}, 0), &out)
	return out.ReadPoint, err
}

var (
	// keyOnly is a KeyOnlyFilter whose len_as_val is false.
	keyOnly = hbaserpc.Object{Class: "org.apache.hadoop.hbase.filter.KeyOnlyFilter", Serialized: []byte{8, 0}}
	// raw makes a scan stop at a tombstone, instead of searching through any number of them.
	raw = []hbaserpc.NamedBytes{{Name: "_raw_", Value: []byte{0xff}}}
)

// errLongSearch means that a server has searched for long, and found no cell. Access control, visibility labels and
// time ranges skip cells before a filter could end the scan, so only the server's time limit bounds it.
var errLongSearch = errors.New("no cell after a long search")

// firstKey returns a region's first cell with a timestamp from since on, or nil if hquorum sees none.
func (r reader) firstKey(region string, since int64) (*hbaserpc.Cell, error) {
	scan := &hbaserpc.Scan{
		TimeRange: &hbaserpc.TimeRange{From: since, To: math.MaxInt64}, BatchSize: 1, BypassCache: true,
		Filter: &keyOnly, Attributes: raw,
	}
	var out hbaserpc.ScanResponse
	block, err := r("Scan", scanOnce(region, scan, 1), &out)
	if err == nil && len(block) == 0 && out.Heartbeat {
		return nil, errLongSearch
	}
	if err != nil || len(block) == 0 {
		return nil, err
	}
	cells, err := block.Take(1)
	if err != nil {
		return nil, err
	}
	return &cells[0], nil
}

// try reads a region in both ways that clients do: the scan opens each file, and the get passes other coprocessors. It
// invents no row key, because a coprocessor that stumbles over one can abort the server. The get names one version of
// one column, or it would walk through all deleted cells of the row.
func (r reader) try(region string) error {
	cell, err := r.firstKey(region, 0)
	if cell == nil {
		return err
	}
	_, err = r("Get", &hbaserpc.GetRequest{
		Region: hbaserpc.RegionSpecifier{Name: []byte(region)},
		Get: hbaserpc.Get{
			Row: cell.Row, Columns: []hbaserpc.Column{{Family: cell.Family, Qualifiers: [][]byte{cell.Qualifier}}},
			TimeRange: onlyAt(cell.Timestamp), ExistenceOnly: true, BypassCache: true,
		},
	}, &hbaserpc.Empty{})
	return err
}

// onlyAt returns the nearest range of one timestamp that HBase accepts.
func onlyAt(timestamp int64) *hbaserpc.TimeRange {
	from := min(max(timestamp, 0), math.MaxInt64-1)
	return &hbaserpc.TimeRange{From: from, To: from + 1}
}
