package probe

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// This file has all reads of users' regions. Each one first checks that it will run no foreign coprocessor.

// A reader sends scans to one server. Its methods take the full name of a region, and ask for no value.
type reader func(*hbaserpc.ScanRequest, *hbaserpc.ScanResponse) (hbaserpc.Block, error)

// A reader returns these errors instead of sending the scan.
var (
	errCoprocessor = errors.New("a read might run a coprocessor that is not HBase's own")
	errReopened    = errors.New("the region has opened since its server's last report")
	errUnreported  = errors.New("its coprocessors are not known yet")
)

// readers creates the readers of a cluster, which run no foreign coprocessor. It is immutable.
type readers struct {
	*caller
	coprocessors coprocessors
	meta         *hbasemodel.MetaLocation // may be nil
}

func (p *Prober) readers(c *cluster) readers { return readers{c.caller, c.coprocessors, p.meta(c)} }

// of returns the reader of a server. timeout bounds each read.
func (r readers) of(ctx context.Context, server payload.ServerName, timeout time.Duration) reader {
	return func(in *hbaserpc.ScanRequest, out *hbaserpc.ScanResponse) (hbaserpc.Block, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if err := r.check(ctx, server, in.Region.Name); err != nil {
			return nil, err
		}
		return r.slowRPC.Call(ctx, server.Address(), hbaserpc.ClientService, "Scan", in, nil, out)
	}
}

// check returns why a region must not be read now, or nil.
func (r readers) check(ctx context.Context, server payload.ServerName, region []byte) error {
	since, reported := r.coprocessors.reportedAt[server]
	switch {
	case r.coprocessors.goServers:
		return nil
	case r.coprocessors.foreignOn(tableOf(region)) != "":
		return errCoprocessor
	case !reported || !r.coprocessors.coversMeta(r.meta):
		return errUnreported
	}
	// The time range excludes all older files, so this usually needs no HDFS.
	in := &hbaserpc.GetRequest{Region: hbaserpc.MetaRegion, Get: hbaserpc.Get{
		Row: region, Columns: []hbaserpc.Column{{Family: []byte("info")}},
		TimeRange: &hbaserpc.TimeRange{From: since, To: math.MaxInt64}, ExistenceOnly: true, BypassCache: true,
	}}
	var out hbaserpc.GetResponse
	_, err := r.slowRPC.Call(ctx, r.meta.Server.Address(), hbaserpc.ClientService, "Get", in, nil, &out)
	if err != nil {
		return fmt.Errorf("%w, because hbase:meta cannot be read", errUnreported) // err is not the region's failure
	}
	if out.Result != nil && out.Result.Exists != nil && *out.Result.Exists {
		return errReopened
	}
	return nil
}

// failingReader returns a reader that fails without a call.
func failingReader(err error) reader {
	return func(*hbaserpc.ScanRequest, *hbaserpc.ScanResponse) (hbaserpc.Block, error) { return nil, err }
}

// scanOnce returns a request that opens a scanner, reads at most the given number of rows, and closes the scanner.
func scanOnce(region string, scan *hbaserpc.Scan, rows uint32) *hbaserpc.ScanRequest {
	return &hbaserpc.ScanRequest{
		Region: &hbaserpc.RegionSpecifier{Name: []byte(region)}, Scan: scan, NumberOfRows: &rows, CloseScanner: true,
		Partials: true, Heartbeats: true, // so that the server gives up in time
	}
}

// openScanner opens a scanner on a region, and closes it. The server reads the first block of each file, but no row.
func (r reader) openScanner(region string) error {
	_, err := r(scanOnce(region, &hbaserpc.Scan{BypassCache: true}, 0), &hbaserpc.ScanResponse{})
	return err
}

// readPoint returns a region's MVCC read point. The empty time range excludes all files, so the server reads no row.
func (r reader) readPoint(region string) (uint64, error) {
	var out hbaserpc.ScanResponse
	_, err := r(scanOnce(region, &hbaserpc.Scan{TimeRange: &hbaserpc.TimeRange{}}, 0), &out)
	return out.ReadPoint, err
}

var (
	// keyOnly is a KeyOnlyFilter whose len_as_val is false.
	keyOnly = hbaserpc.Object{Class: "org.apache.hadoop.hbase.filter.KeyOnlyFilter", Serialized: []byte{8, 0}}
	// raw makes a scan stop at a tombstone, instead of searching through any number of them.
	raw = []hbaserpc.NamedBytes{{Name: "_raw_", Value: []byte{0xff}}}
)

// errLongSearch means that a server has given up a search without a cell. Access control, visibility labels and time
// ranges skip cells before a filter could end the scan.
var errLongSearch = errors.New("no cell after a long search")

// hasCell reports whether hquorum sees a cell in a region with a timestamp from since on.
func (r reader) hasCell(region string, since int64) (bool, error) {
	scan := &hbaserpc.Scan{
		TimeRange: &hbaserpc.TimeRange{From: since, To: math.MaxInt64}, BatchSize: 1, BypassCache: true,
		Filter: &keyOnly, Attributes: raw,
	}
	var out hbaserpc.ScanResponse
	block, err := r(scanOnce(region, scan, 1), &out)
	if err == nil && len(block) == 0 && out.Heartbeat {
		return false, errLongSearch
	}
	return len(block) > 0, err
}
