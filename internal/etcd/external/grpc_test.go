package external

import (
	"context"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// TestLoginsReachEtcdOneAtATime checks that logins reach etcd one at a time, and that each of the others gets the last
// token.
func TestLoginsReachEtcdOneAtATime(t *testing.T) {
	intercept := singleLogin()
	// logIn returns the token of a login. If it reaches etcd, etcd first calls meanwhile, and then answers with token.
	logIn := func(token string, meanwhile func()) string {
		var answer pb.AuthenticateResponse
		err := intercept(t.Context(), "", &pb.AuthenticateRequest{}, &answer, nil,
			func(context.Context, string, any, any, *grpc.ClientConn, ...grpc.CallOption) error {
				meanwhile()
				if answer.Token = token; token == "" {
					return context.DeadlineExceeded
				}
				return nil
			})
		if err != nil {
			return err.Error()
		}
		return answer.Token
	}
	var got []string
	overlap := func() { got = append(got, logIn("extra", func() {})) }
	for _, token := range []string{"first", "", "second", "third"} {
		result := logIn(token, overlap)
		got = append(got, result)
	}
	want := []string{"extra", "first", "first", "context deadline exceeded", "first", "second", "second", "third"}
	if !slices.Equal(got, want) {
		t.Errorf("got the tokens %q; want %q", got, want)
	}
}

// The codes that would make an etcd client repeat a transaction are changed to one that does not.
func TestTransactionsAreNeverRetried(t *testing.T) {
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
		err := noTxnRetry(c.ctx, c.method, nil, nil, nil,
			func(context.Context, string, any, any, *grpc.ClientConn, ...grpc.CallOption) error {
				return status.Error(c.got, "message")
			})
		if status.Code(err) != c.want {
			t.Errorf("%s %s: %v, want %s", c.method, c.got, err, c.want)
		}
	}
}
