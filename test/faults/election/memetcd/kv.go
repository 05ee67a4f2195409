package memetcd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

var errLeaseNotFound = rpctypes.ErrLeaseNotFound

// errUnsupported is of what this package does not know.
var errUnsupported = errors.New("memetcd: not supported")

// kv is a pb.KVClient.
type kv struct {
	pb.KVClient // nil: what is not below is not there
	etcd        *Etcd
	store       *memstore.Store
}

var _ pb.KVClient = (*kv)(nil)

// Range implements pb.KVClient.
func (k *kv) Range(ctx context.Context, r *pb.RangeRequest, _ ...grpc.CallOption) (*pb.RangeResponse, error) {
	resp, err := k.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: r}}}})
	if err != nil {
		return nil, err
	}
	out := resp.Responses[0].GetResponseRange()
	out.Header = resp.Header
	return out, nil
}

// Put implements pb.KVClient.
func (k *kv) Put(ctx context.Context, r *pb.PutRequest, _ ...grpc.CallOption) (*pb.PutResponse, error) {
	resp, err := k.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: r}}}})
	if err != nil {
		return nil, err
	}
	return &pb.PutResponse{Header: resp.Header}, nil
}

// DeleteRange implements pb.KVClient.
func (k *kv) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest, _ ...grpc.CallOption) (*pb.DeleteRangeResponse, error) {
	resp, err := k.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}}})
	if err != nil {
		return nil, err
	}
	return &pb.DeleteRangeResponse{Header: resp.Header}, nil
}

// Compact implements pb.KVClient.
func (*kv) Compact(context.Context, *pb.CompactionRequest, ...grpc.CallOption) (*pb.CompactionResponse, error) {
	return nil, errUnsupported
}

// Txn implements pb.KVClient. The store compares mod revisions only, so the
// compares are answered by what was seen, and the store is asked whether that
// still holds.
func (k *kv) Txn(ctx context.Context, r *pb.TxnRequest, _ ...grpc.CallOption) (*pb.TxnResponse, error) {
	for {
		rev, err := k.store.Sync(ctx)
		if err == nil {
			err = k.etcd.await(ctx, int64(rev))
		}
		if err != nil {
			return nil, failed(ctx, err)
		}
		out, txn, err := k.plan(r)
		if err != nil || len(txn.Ops) == 0 {
			return out, err
		}
		at, err := k.store.Commit(ctx, txn)
		switch {
		case errors.Is(err, store.ErrConflict):
			continue
		case err != nil:
			return nil, failed(ctx, err)
		}
		out.Header.Revision = int64(at)
		return out, nil
	}
}

// plan answers r by what was seen last; what it is to change is left to txn.
func (k *kv) plan(r *pb.TxnRequest) (*pb.TxnResponse, store.Txn, error) {
	e := k.etcd
	e.mu.Lock()
	defer e.mu.Unlock()
	out := &pb.TxnResponse{Header: &pb.ResponseHeader{Revision: e.rev}, Succeeded: true}
	var txn store.Txn
	compared := map[string]bool{}
	for _, c := range r.Compare {
		holds, err := holds(c, e.items[string(c.Key)])
		if err != nil {
			return nil, txn, err
		}
		out.Succeeded = out.Succeeded && holds
		if key := string(c.Key); !compared[key] {
			compared[key] = true
			txn.Compares = append(txn.Compares, store.Compare{Key: store.Key(key), ModRevision: store.Revision(valueOf(e.items[key]).ModRevision)})
		}
	}
	ops := r.Success
	if !out.Succeeded {
		ops = r.Failure
	}
	for _, op := range ops {
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestRange:
			kvs := found(e.items, op.RequestRange)
			out.Responses = append(out.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{
				ResponseRange: &pb.RangeResponse{Kvs: kvs, Count: int64(len(kvs))},
			}})
		case *pb.RequestOp_RequestPut:
			txn.Ops = append(txn.Ops, store.Op{Key: store.Key(op.RequestPut.Key), Value: op.RequestPut.Value, Lease: store.LeaseID(op.RequestPut.Lease)})
			out.Responses = append(out.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: &pb.PutResponse{}}})
		case *pb.RequestOp_RequestDeleteRange:
			if len(op.RequestDeleteRange.RangeEnd) > 0 {
				return nil, txn, fmt.Errorf("%w: delete of a range", errUnsupported)
			}
			txn.Ops = append(txn.Ops, store.Op{Key: store.Key(op.RequestDeleteRange.Key), Delete: true})
			out.Responses = append(out.Responses, &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: &pb.DeleteRangeResponse{}}})
		default:
			return nil, txn, fmt.Errorf("%w: %T", errUnsupported, op)
		}
	}
	return out, txn, nil
}

func holds(c *pb.Compare, kv *mvccpb.KeyValue) (bool, error) {
	it, order := valueOf(kv), 0
	switch c.Target {
	case pb.Compare_CREATE:
		order = cmp.Compare(it.CreateRevision, c.GetCreateRevision())
	case pb.Compare_MOD:
		order = cmp.Compare(it.ModRevision, c.GetModRevision())
	case pb.Compare_VERSION:
		order = cmp.Compare(it.Version, c.GetVersion())
	case pb.Compare_LEASE:
		order = cmp.Compare(it.Lease, c.GetLease())
	case pb.Compare_VALUE:
		if kv == nil {
			return false, nil
		}
		order = bytes.Compare(kv.Value, c.GetValue())
	}
	switch {
	case len(c.RangeEnd) > 0:
	case c.Result == pb.Compare_EQUAL:
		return order == 0, nil
	case c.Result == pb.Compare_GREATER:
		return order > 0, nil
	}
	return false, fmt.Errorf("%w: compare %v", errUnsupported, c)
}

// valueOf is the zero value of what is not there, as etcd compares it.
func valueOf(kv *mvccpb.KeyValue) *mvccpb.KeyValue {
	if kv == nil {
		return &mvccpb.KeyValue{}
	}
	return kv
}
