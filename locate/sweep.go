package locate

import (
	"context"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// parsedColumns are the columns that parse reads.
var parsedColumns = []hbaserpc.Column{{
	Family:     []byte(catalog),
	Qualifiers: [][]byte{[]byte("regioninfo"), []byte("server"), []byte("serverstartcode"), []byte("state")},
}}

// Sweep reads the regions of all tables from the server of hbase:meta, in the order of their names. It begins at the
// name from, or at the first row if from is empty, and stops after most rows. next is the name at which to continue, or
// nil at the end. Sweep skips regions that were split, and rows that it cannot parse.
func Sweep(
	ctx context.Context, rpc *hbaserpc.Client, server payload.ServerName, from []byte, most int,
) (regions []*Region, next []byte, err error) {
	regions, next, err = sweep(ctx, rpc, server, parsedColumns, from, most)
	if err == nil && slices.ContainsFunc(regions, isIncomplete) {
		// HBase can leave out named columns that a scan of the whole family returns. That scan is 50% larger.
		return sweep(ctx, rpc, server, []hbaserpc.Column{{Family: []byte(catalog)}}, from, most)
	}
	return regions, next, err
}

func isIncomplete(r *Region) bool {
	return r.Server.StartCode == payload.NoStartCode || r.Server.Host == "" && (r.State == "" || r.State == "OPEN")
}

func sweep(
	ctx context.Context, rpc *hbaserpc.Client, server payload.ServerName, columns []hbaserpc.Column, from []byte,
	most int,
) (regions []*Region, next []byte, err error) {
	atOnce, read := uint32(min(most+1, rowsAtOnce)), 0
	in := &hbaserpc.ScanRequest{
		Region: &hbaserpc.MetaRegion, NumberOfRows: &atOnce, Heartbeats: true,
		Scan: &hbaserpc.Scan{
			Columns: columns, StartRow: from, Caching: atOnce, MaxResultSize: bytesAtOnce, MaxVersions: 1,
			BypassCache: true,
		},
	}
	err = hbaseclient.EachRow(ctx, rpc, server, in, func(cells []hbaserpc.Cell) bool {
		if read++; read > most && len(cells) > 0 {
			next = append([]byte{}, cells[0].Row...)
			return false
		}
		if r, gone, err := parse(cells); err == nil && !gone {
			regions = append(regions, r)
		}
		return true
	})
	return regions, next, err
}
