package hbaseclient

import (
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// CallUnlessSilent runs f, which calls a server, and records in silence whether the server answered. If the server
// failed to answer a moment ago, CallUnlessSilent returns that earlier error without running f.
func CallUnlessSilent(
	silence *hbaserpc.Silence, server payload.ServerName, now func() time.Time, f func() error,
) error {
	begun := now()
	if err := silence.Before(server, begun); err != nil {
		return err
	}
	err := f()
	ended := now()
	silence.After(server, ended, ended.Sub(begun), err)
	return err
}

// Scan sends one scan request to a server, and returns the response and its rows.
func Scan(
	ctx context.Context, rpc *hbaserpc.Client, server payload.ServerName, in *hbaserpc.ScanRequest,
) (*hbaserpc.ScanResponse, [][]hbaserpc.Cell, error) {
	var out hbaserpc.ScanResponse
	block, err := rpc.Call(ctx, server.Address(), hbaserpc.ClientService, "Scan", in, nil, &out)
	if err != nil {
		return nil, nil, err
	}
	rows, err := out.Rows(&block)
	return &out, rows, err
}

// EachRow opens a scanner and passes its rows to visit, until there are no more or visit returns false.
func EachRow(
	ctx context.Context, rpc *hbaserpc.Client, server payload.ServerName, in *hbaserpc.ScanRequest,
	visit func([]hbaserpc.Cell) bool,
) error {
	for {
		out, rows, err := Scan(ctx, rpc, server, in)
		if err != nil {
			return err
		}
		enough := slices.ContainsFunc(rows, func(cells []hbaserpc.Cell) bool { return !visit(cells) })
		switch {
		case isFalse(out.MoreResults), isFalse(out.MoreInRegion), out.ScannerID == nil:
			return nil
		case enough:
			in = &hbaserpc.ScanRequest{ScannerID: out.ScannerID, NumberOfRows: new(uint32), CloseScanner: true}
			_, _, _ = Scan(ctx, rpc, server, in) // otherwise the server drops the scanner after a minute
			return nil
		}
		in = &hbaserpc.ScanRequest{ScannerID: out.ScannerID, NumberOfRows: in.NumberOfRows, Heartbeats: true}
	}
}

func isFalse(b *bool) bool { return b != nil && !*b }
