package remote

import (
	"context"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// TestOnce: what an etcd client would repeat comes up as something it does not.
func TestOnce(t *testing.T) {
	const txn, other = "/etcdserverpb.KV/Txn", "/etcdserverpb.KV/Range"
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		ctx       context.Context
		method    string
		got, want codes.Code
	}{
		{t.Context(), txn, codes.OK, codes.OK},
		{t.Context(), txn, codes.DeadlineExceeded, codes.Unknown},
		{t.Context(), txn, codes.Canceled, codes.Unknown},
		{t.Context(), txn, codes.Unavailable, codes.Unavailable},
		{t.Context(), other, codes.DeadlineExceeded, codes.DeadlineExceeded},
		{ended, txn, codes.Canceled, codes.Canceled},
	} {
		err := once(c.ctx, c.method, nil, nil, nil,
			func(context.Context, string, any, any, *grpc.ClientConn, ...grpc.CallOption) error {
				return status.Error(c.got, "message")
			})
		if status.Code(err) != c.want {
			t.Errorf("%s %s: %v, want %s", c.method, c.got, err, c.want)
		}
	}
}
