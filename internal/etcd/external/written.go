package external

import (
	"context"
	"strconv"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/storage/record"
)

const (
	// writtenKey is below the prefix. Its value is a decimal number of bytes.
	writtenKey = "m/note/etcd/written"
	// minWritten is how many bytes are worth a write of that key.
	minWritten = 64 << 10
	// keyBytes is about what etcd's database needs for a new version or a deletion of a key, beside its value.
	keyBytes = 110
)

// written counts the bytes that hquorum's writes add to etcd's database. All processes on a prefix add theirs to one
// key. So that key's own history tells how much of etcd's history is hquorum's, whichever process has written it.
type written struct {
	pb.KVClient // whose transactions count
	prefix      string
	pending     atomic.Int64 // not yet in the key
}

// Txn implements pb.KVClient.
func (w *written) Txn(ctx context.Context, r *pb.TxnRequest, o ...grpc.CallOption) (*pb.TxnResponse, error) {
	answer, err := w.KVClient.Txn(ctx, r, o...)
	if err != nil || !answer.Succeeded {
		return answer, err
	}
	var bytes int64
	for _, op := range r.Success {
		if put := op.GetRequestPut(); put != nil {
			bytes += keyBytes + int64(len(put.Value))
		}
	}
	for _, op := range answer.Responses {
		bytes += keyBytes * op.GetResponseDeleteRange().GetDeleted()
	}
	w.pending.Add(bytes)
	return answer, nil
}

// count is the key at one revision. The zero value means that it did not exist.
type count struct{ bytes, created, revision int64 }

// at reads the key at a revision, or for 0 as it is now.
func (w *written) at(ctx context.Context, kv pb.KVClient, revision int64) (count, error) {
	found, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(w.prefix + writtenKey), Revision: revision})
	if err != nil || len(found.Kvs) == 0 {
		return count{}, err
	}
	bytes, _ := strconv.ParseInt(string(found.Kvs[0].Value), 10, 64) // otherwise it starts anew
	return count{bytes, found.Kvs[0].CreateRevision, found.Kvs[0].ModRevision}, nil
}

// save adds the pending bytes to the key, unless they are fewer than least, or the tree is gone. If that fails, they
// stay pending.
func (w *written) save(ctx context.Context, kv pb.KVClient, least int64) {
	bytes, key := w.pending.Load(), []byte(w.prefix+writtenKey)
	if bytes < least {
		return
	}
	was, err := w.at(ctx, kv, 0)
	if err != nil {
		return
	}
	if was.created == 0 { // the first value is where counting begins, because a snapshot can bring one
		bytes = 0
	}
	put := &pb.PutRequest{Key: key, Value: strconv.AppendInt(nil, was.bytes+bytes, 10)}
	answer, err := kv.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{
			{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: was.revision}},
			{Key: []byte(w.prefix + record.MetaKey), Target: pb.Compare_VERSION, Result: pb.Compare_GREATER},
		},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}},
	})
	if err == nil && answer.Succeeded {
		w.pending.Add(-bytes)
	}
}
