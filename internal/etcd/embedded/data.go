package embedded

import (
	"context"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/server/v3/proxy/grpcproxy/adapter"

	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Conn returns a client of the server, which must be ready. The caller closes its Client.
func (s *Server) Conn() etcd.Conn {
	return etcd.Conn{
		Client:          v3client.New(s.server),
		KV:              s.kv,
		Lease:           adapter.LeaseServerToLeaseClient(v3rpc.NewQuotaLeaseServer(s.server)),
		MaxTxnOps:       embeddedTxnOps,
		MaxRequestBytes: int(s.etcd.Config().MaxRequestBytes),
		ClusterID:       s.ClusterID(),
		ProgressTrusted: true,
	}
}

// KV returns the part of Conn that needs no closing.
func (s *Server) KV() pb.KVClient { return s.kv }

// Revision returns the revision of this member's keys.
func (s *Server) Revision() int64 { return s.server.KV().Rev() }

// Database returns the size of the database file, how much of it is in use, and its quota, in bytes.
func (s *Server) Database() (size, inUse, quota int64) {
	be := s.server.Backend()
	return be.Size(), be.SizeInUse(), s.kv.quota
}

// Read returns the result of call, which reads the database. Unlike etcd, it returns when ctx ends.
func Read[T any](ctx context.Context, s *Server, call func() (T, error)) (T, error) {
	return read(ctx, s.kv, call)
}

// Hash is the hash of a member's keys at a revision. Only hashes with the same Compacted can be compared.
type Hash struct {
	Sum       uint32
	Compacted int64
	Latest    int64 // the member's current revision
}

// Hash returns this member's hash at rev. The member applies no writes meanwhile.
func (s *Server) Hash(ctx context.Context, rev int64) (Hash, error) {
	return read(ctx, s.kv, func() (Hash, error) {
		hash, latest, err := s.server.KV().HashStorage().HashByRev(rev)
		return Hash{hash.Hash, hash.CompactRevision, latest}, err
	})
}

// AskHash returns the hash of the member at a peer URL. The error matches rpctypes.ErrFutureRev if it lacks rev.
func (s *Server) AskHash(ctx context.Context, client *http.Client, url string, rev int64) (Hash, error) {
	answer, err := etcdserver.HashByRev(ctx, s.server.Cluster().ID(), client, url, rev)
	return Hash{answer.GetHash(), answer.GetCompactRevision(), answer.GetHeader().GetRevision()}, err
}
