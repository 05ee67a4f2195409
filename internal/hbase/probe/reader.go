package probe

import (
	"cmp"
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

// errNoCell means that a region is empty, or that hquorum may see none of its cells.
var errNoCell = errors.New("no cell")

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
// invents no row key, because a coprocessor that stumbles over one can abort the server. The get's empty time range
// excludes all files, because HBase caches the Bloom filters and the indexes that a get reads, even if told not to.
func (r reader) try(region string) error {
	cell, err := r.firstKey(region, 0)
	if cell == nil {
		return cmp.Or(err, errNoCell)
	}
	_, err = r("Get", &hbaserpc.GetRequest{
		Region: hbaserpc.RegionSpecifier{Name: []byte(region)},
		Get: hbaserpc.Get{
			Row: cell.Row, Columns: []hbaserpc.Column{{Family: cell.Family, Qualifiers: [][]byte{cell.Qualifier}}},
			TimeRange: &hbaserpc.TimeRange{}, ExistenceOnly: true, BypassCache: true,
		},
	}, &hbaserpc.Empty{})
	return err
}
