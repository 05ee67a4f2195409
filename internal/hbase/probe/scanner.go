package probe

import (
	"context"
	"math"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// A scanner scans a region of one server for at most so many rows, in one call.
type scanner func(region string, scan *hbaserpc.Scan, rows uint32) (hbaserpc.ScanResponse, error)

func (c *caller) scanner(ctx context.Context, server payload.ServerName) scanner {
	return func(region string, scan *hbaserpc.Scan, rows uint32) (out hbaserpc.ScanResponse, err error) {
		in := &hbaserpc.ScanRequest{
			Region: &hbaserpc.RegionSpecifier{}, Scan: scan, NumberOfRows: &rows, CloseScanner: true,
		}
		if err = in.Region.Decode([]byte(region)); err == nil {
			err = c.callServer(ctx, server, "Scan", in, &out)
		}
		return out, err
	}
}

// readPoint returns a region's MVCC read point. The empty time range excludes all files, so the server reads no row.
func (s scanner) readPoint(region string) (uint64, error) {
	out, err := s(region, &hbaserpc.Scan{TimeRange: &hbaserpc.TimeRange{}}, 0)
	return out.ReadPoint, err
}

// keyOnly is a KeyOnlyFilter whose len_as_val is false.
var keyOnly = hbaserpc.Object{Class: "org.apache.hadoop.hbase.filter.KeyOnlyFilter", Serialized: []byte{8, 0}}

// hasCellSince reports whether a region has a cell with a later timestamp. The server sends one key, and no value.
func (s scanner) hasCellSince(region string, t time.Time) (bool, error) {
	out, err := s(region, &hbaserpc.Scan{
		TimeRange: &hbaserpc.TimeRange{From: t.UnixMilli(), To: math.MaxInt64}, BatchSize: 1, BypassCache: true,
		Filter: &keyOnly,
	}, 1)
	return len(out.CellsPerResult)+len(out.Results) > 0, err
}

// refusing returns a scanner that fails without a call.
func refusing(err error) scanner {
	return func(string, *hbaserpc.Scan, uint32) (hbaserpc.ScanResponse, error) {
		return hbaserpc.ScanResponse{}, err
	}
}
