package embedded

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	etcderrors "go.etcd.io/etcd/server/v3/etcdserver/errors"
	"go.etcd.io/etcd/server/v3/etcdserver/txn"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/proxy/grpcproxy/adapter"
	"go.etcd.io/etcd/server/v3/storage"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// direct is the client of an embedded etcd. Its transactions go past the layer
// that takes RPCs from strangers, which looks for mistakes that a Store does not
// make: too many ops, empty keys, and one key in two ops, for which it keeps maps
// and trees of all keys. The quota and the size of a request hold as ever.
type direct struct {
	pb.KVClient
	server    *etcdserver.EtcdServer
	crashes   *crashHandler
	quota     int64 // of the database file, in bytes
	costs     storage.Quota
	reads     chan struct{}  // has an element for each read under way
	abandoned sync.WaitGroup // the reads whose callers have given up; etcd must not close under them
}

func newDirect(server *etcdserver.EtcdServer, c *crashHandler) *direct {
	return &direct{
		crashes:  c,
		reads:    make(chan struct{}, maxReads),
		KVClient: adapter.KvServerToKvClient(v3rpc.NewQuotaKVServer(server)),
		server:   server,
		quota:    server.Cfg.QuotaBackendBytes,
		costs:    storage.NewBackendQuota(server.Logger(), server.Cfg.QuotaBackendBytes, server.Backend(), "direct"),
	}
}

// refusals are what etcdserver's Txn says of a transaction that it has not
// applied, and what the layer makes of it. Any other error leaves that open, by
// whatever name.
var refusals = []struct{ server, client error }{
	{lease.ErrLeaseNotFound, rpctypes.ErrGRPCLeaseNotFound},
	{etcderrors.ErrTooManyRequests, rpctypes.ErrGRPCRequestTooManyRequests},
	{etcderrors.ErrRequestTooLarge, rpctypes.ErrGRPCRequestTooLarge},
	{etcderrors.ErrNoSpace, rpctypes.ErrGRPCNoSpace},
	{etcderrors.ErrCorrupt, rpctypes.ErrGRPCCorrupt},
}

// fits looks at the file as it is now: a member that was away for long gets another
// one from the leader.
func (d *direct) fits(r *pb.TxnRequest) bool {
	cost := d.costs.Cost(r)
	return cost == 0 || d.server.Backend().Size()+int64(cost) < d.quota
}

// Range implements pb.KVClient.
func (d *direct) Range(ctx context.Context, r *pb.RangeRequest, options ...grpc.CallOption) (*pb.RangeResponse, error) {
	return read(ctx, d, func() (*pb.RangeResponse, error) { return d.KVClient.Range(ctx, r, options...) })
}

// maxReads bounds the reads under way, and so the goroutines that a hung disk can hold.
const maxReads = 256

// read returns what call does, which reads etcd's database. etcd ignores contexts there, and waits
// for ever for a hung disk or for a lock that a crash has left. So call runs in a goroutine of its
// own, which is abandoned when ctx ends.
func read[T any](ctx context.Context, d *direct, call func() (T, error)) (none T, err error) {
	type outcome struct {
		value T
		err   error
	}
	select {
	case d.reads <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}
	done := make(chan outcome, 1)
	go func() {
		defer close(done)
		defer func() {
			if broken := recover(); broken != nil { // the file was damaged while it was open
				d.crashes.report(fault.Crash{Reason: fmt.Sprint(broken)})
			}
			<-d.reads
		}()
		debug.SetPanicOnFault(true)
		value, err := call()
		done <- outcome{value, err}
	}()
	select {
	case o, returned := <-done:
		if returned {
			return o.value, o.err
		}
	case <-ctx.Done():
		d.abandoned.Go(func() { <-done })
		return none, ctx.Err()
	case <-d.crashes.happened:
	}
	return none, ErrStillOpen
}

// Txn implements pb.KVClient.
func (d *direct) Txn(ctx context.Context, r *pb.TxnRequest, options ...grpc.CallOption) (*pb.TxnResponse, error) {
	if txn.IsTxnReadonly(r) { // etcd answers it in the caller's goroutine, too
		return read(ctx, d, func() (*pb.TxnResponse, error) { return d.txn(ctx, r, options...) })
	}
	return d.txn(ctx, r, options...)
}

func (d *direct) txn(ctx context.Context, r *pb.TxnRequest, options ...grpc.CallOption) (*pb.TxnResponse, error) {
	if !d.fits(r) {
		return d.KVClient.Txn(ctx, r, options...) // raises the alarm
	}
	resp, err := d.server.Txn(ctx, r)
	if err != nil {
		for _, refusal := range refusals {
			if errors.Is(err, refusal.server) {
				return nil, refusal.client
			}
		}
		return nil, err
	}
	resp.Header.ClusterId = uint64(d.server.Cluster().ID())
	resp.Header.MemberId = uint64(d.server.MemberID())
	return resp, nil
}
