// Package verify verifies hquorum's keys in one copy of an etcd's data, embedded or external.
package verify

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// DefaultPrefix is the prefix of hquorum's keys, unless another one is configured.
const DefaultPrefix = "/hquorum/"

// Checksum reads the keys under prefix from kv, and verifies their checksums.
func Checksum(ctx context.Context, kv pb.KVClient, cluster uint64, prefix string) error {
	st, err := etcd.New(etcd.Conn{KV: kv, ClusterID: cluster}, etcd.Options{Prefix: cmp.Or(prefix, DefaultPrefix)})
	if err != nil {
		return err
	}
	defer st.Close()
	_, err = checksum.Verify(ctx, st, nil)
	return err
}

// GenerationsKey is the key in which members keep their quorum's generations. It is outside of every prefix.
const GenerationsKey = "hquorum generations"

// At returns a view of one member's copy at a revision. Reading it needs no majority.
func At(kv pb.KVClient, rev int64) pb.KVClient { return pinned{kv, rev} }

type pinned struct {
	pb.KVClient
	rev int64
}

// Range implements pb.KVClient.
func (p pinned) Range(ctx context.Context, r *pb.RangeRequest, o ...grpc.CallOption) (*pb.RangeResponse, error) {
	r = proto.CloneOf(r)
	r.Serializable, r.Revision = true, p.rev
	return p.KVClient.Range(ctx, r, o...)
}
