package external

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// reconnect makes the client reconnect to a member within a second of its return. By default, gRPC's backoff grows to
// two minutes, and an attempt to reach a member that is cut off (not stopped) takes 20 s.
func reconnect() grpc.DialOption {
	return grpc.WithConnectParams(grpc.ConnectParams{
		Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 2, Jitter: 0.2,
			MaxDelay: 250 * time.Millisecond},
		MinConnectTimeout: 2 * time.Second,
	})
}

// login makes each login at etcd use the current password. etcd's client keeps the password that it started with, so
// after a password change it would be refused until a restart.
func login(password func() (string, error)) grpc.UnaryClientInterceptor {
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

// oneLogin gives the last token to those who ask for one during a login. etcd's client logs in for each new stream, and
// renewals open more streams when etcd is slow. Hashing all those passwords would keep it slow.
func oneLogin() grpc.UnaryClientInterceptor {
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

// once keeps the client from sending a transaction twice. The client takes the codes Canceled and DeadlineExceeded
// for its own timeout, and retries. But a server also sends these codes when it gives up on a transaction that may
// still be applied. This interceptor runs below the client's retries and changes the codes to Unknown, which is not
// retried.
func once(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption) error {
	err := invoke(ctx, method, req, reply, conn, options...)
	if code := status.Code(err); method == "/etcdserverpb.KV/Txn" && ctx.Err() == nil &&
		(code == codes.Canceled || code == codes.DeadlineExceeded) {
		return status.Error(codes.Unknown, status.Convert(err).Message())
	}
	return err
}
