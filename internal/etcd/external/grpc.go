package external

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/base/dialer"
)

// This file has the gRPC options, the interceptors and the dialer of the etcd client.

// reconnect makes the client reconnect to a member within a second of its return. By default, gRPC's backoff grows to
// two minutes, and an attempt to reach a member that is cut off (not stopped) takes 20 s.
func reconnect() grpc.DialOption {
	return grpc.WithConnectParams(grpc.ConnectParams{
		Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 2, Jitter: 0.2,
			MaxDelay: 250 * time.Millisecond},
		MinConnectTimeout: 2 * time.Second,
	})
}

// withCurrentPassword makes each login at etcd use the current password. etcd's client keeps the password that it
// started with, so after a password change it would be refused until a restart.
func withCurrentPassword(password func() (string, error)) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		options ...grpc.CallOption) error {
		if r, ok := req.(*pb.AuthenticateRequest); ok {
			current, err := password()
			if err != nil {
				return status.Error(codes.Unauthenticated, fmt.Sprintf("the password for etcd: %v", err))
			}
			r.Password = current
		}
		return invoke(ctx, method, req, reply, conn, options...)
	}
}

// singleLogin lets only one login reach etcd at a time, and gives concurrent callers the last token. etcd's client logs
// in for each new stream, and renewals open more streams when etcd is slow. Hashing all those passwords would keep it
// slow.
func singleLogin() grpc.UnaryClientInterceptor {
	var pending atomic.Bool
	var last atomic.Pointer[string]
	return func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		options ...grpc.CallOption,
	) error {
		answer, isLogin := reply.(*pb.AuthenticateResponse)
		if isLogin && pending.CompareAndSwap(false, true) {
			defer pending.Store(false)
		} else if token := last.Load(); isLogin && token != nil {
			answer.Token = *token
			return nil
		}
		err := invoke(ctx, method, req, reply, conn, options...)
		if isLogin && err == nil {
			last.Store(&answer.Token)
		}
		return err
	}
}

// noTxnRetry keeps the client from sending a transaction twice. The client takes the codes Canceled and
// DeadlineExceeded for its own timeout, and retries. But a server also sends these codes when it gives up on a
// transaction that may still be applied. This interceptor runs below the client's retries and changes the codes to
// Unknown, which is not retried.
func noTxnRetry(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption) error {
	err := invoke(ctx, method, req, reply, conn, options...)
	if code := status.Code(err); method == "/etcdserverpb.KV/Txn" && ctx.Err() == nil &&
		(code == codes.Canceled || code == codes.DeadlineExceeded) {
		return status.Error(codes.Unknown, status.Convert(err).Message())
	}
	return err
}

// endpointDialer makes the client's connections, and can close those to one endpoint.
type endpointDialer struct {
	open sync.Map // the keys are *trackedConn
}

// trackedConn is a connection that an endpointDialer has made.
type trackedConn struct {
	net.Conn
	address string
	dialer  *endpointDialer
}

func (d *endpointDialer) dial(ctx context.Context, address string) (net.Conn, error) {
	network, name := "tcp", address
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		network, name = "unix", strings.TrimPrefix(path, "//")
	}
	dialer.KeepResolved(address)
	raw, err := (&net.Dialer{}).DialContext(ctx, network, name)
	if err != nil {
		return nil, err
	}
	c := &trackedConn{Conn: raw, address: address, dialer: d}
	d.open.Store(c, nil)
	return c, nil
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.dialer.open.Delete(c)
	return c.Conn.Close()
}

// disconnect closes the connections to an endpoint. Requests that wait there fail, and a watch moves elsewhere.
func (d *endpointDialer) disconnect(endpoint string) {
	d.open.Range(func(key, _ any) bool {
		if c := key.(*trackedConn); c.address == addressOf(endpoint) {
			c.Close() // unread data is of no use
		}
		return true
	})
}

// addressOf returns the host and port of an endpoint.
func addressOf(endpoint string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(endpoint, "http://"), "https://"), "/")
}
