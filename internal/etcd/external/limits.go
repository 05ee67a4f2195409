package external

import (
	"context"
	"errors"
	"regexp"
	"sort"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// What a server that nobody configured accepts. It does not tell; it is found out
// with requests that change nothing, and are not in its log.
const (
	externalTxnOps = 128
	externalBytes  = 3 << 19 // 1.5 MiB

	// mostTxnOps is where it stops being of use to know more.
	mostTxnOps = 4096
	// leastTxnOps is what a batch of one write may need.
	leastTxnOps = 16
	// leastBuffer is the smallest MaxBuffer that requests are sized for, so that a record and its pages fit.
	leastBuffer = 256 << 10
	// etcd lets gRPC take this much more than a request may have.
	grpcOverhead = 512 << 10
)

// bounds of one member. 0: not known.
type bounds struct {
	txnOps       int
	requestBytes int // at least as much, if it is as much as was asked for
}

// wantedBytes is how large a request has to be for values as large as MaxBuffer:
// package store/etcd sets a quarter aside.
func (c Config) wantedBytes() int {
	if c.MaxBuffer == 0 {
		return externalBytes
	}
	return (max(c.MaxBuffer, leastBuffer) + 8<<10) * 4 / 3
}

func measure(ctx context.Context, kv pb.KVClient, c Config) bounds {
	useful := max(externalBytes, c.wantedBytes())
	return bounds{txnOps: measureOps(ctx, kv, c.Prefix), requestBytes: measureBytes(ctx, kv, c.Prefix, useful)}
}

// measureOps finds --max-txn-ops, up to mostTxnOps, with reads that are not done:
// they stand in the branch that is not taken.
func measureOps(ctx context.Context, kv pb.KVClient, prefix string) int {
	sure := true
	fits := func(n int) bool {
		ops := make([]*pb.RequestOp, n)
		for i := range ops {
			ops[i] = &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(prefix), Serializable: true, CountOnly: true}}}
		}
		_, err := kv.Txn(ctx, &pb.TxnRequest{Compare: neverTrue(prefix), Success: ops})
		sure = sure && (err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrTooManyOps))
		return err == nil
	}
	n := externalTxnOps
	if !fits(n) || fits(n+1) {
		n = sort.Search(mostTxnOps, func(n int) bool { return !fits(n + 1) })
	}
	if !sure {
		return 0
	}
	return n
}

// neverTrue does not hold: no version is negative.
func neverTrue(key string) []*pb.Compare {
	return []*pb.Compare{{Key: []byte(key), Target: pb.Compare_VERSION, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_Version{Version: -1}}}
}

// tooLarge is gRPC's complaint about a message, with its own bound.
var tooLarge = regexp.MustCompile(`larger than max \(\d+ vs\. (\d+)\)`)

// measureBytes compares a value as long as a request of want bytes is, and does nothing
// then. Of a slow request etcd logs the keys, but not the values.
func measureBytes(ctx context.Context, kv pb.KVClient, prefix string, want int) int {
	value := make([]byte, want+grpcOverhead-len(prefix)-64)
	_, err := kv.Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{{
		Key: []byte(prefix), Target: pb.Compare_VALUE, Result: pb.Compare_EQUAL, TargetUnion: &pb.Compare_Value{Value: value},
	}}})
	if err == nil {
		return want
	}
	st, _ := status.FromError(err)
	if found := tooLarge.FindStringSubmatch(st.Message()); st.Code() == codes.ResourceExhausted && found != nil {
		if n, err := strconv.Atoi(found[1]); err == nil && n > grpcOverhead {
			return n - grpcOverhead
		}
	}
	return 0
}

// leastLease is how long a lease lives that asks for a second: one and a half
// election timeouts, 2 s by default and 5 s with PD. A lease is no revision.
func leastLease(ctx context.Context, leases pb.LeaseClient) time.Duration {
	granted, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 1})
	if err != nil {
		return 0
	}
	// Should it fail, the lease ends by itself.
	_, _ = leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: granted.ID})
	return time.Duration(granted.TTL) * time.Second
}

// access returns what keeps us from reading and writing below prefix. The write is
// in the branch that is not taken; permissions are checked all the same.
func access(ctx context.Context, kv pb.KVClient, prefix string) error {
	_, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), CountOnly: true})
	if err != nil {
		return rpctypes.Error(err)
	}
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(prefix + "m/put")}}}
	del := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(prefix + "m/delete")}}}
	if _, err = kv.Txn(ctx, &pb.TxnRequest{Compare: neverTrue(prefix), Success: []*pb.RequestOp{put, del}}); err != nil {
		return rpctypes.Error(err)
	}
	return nil
}
