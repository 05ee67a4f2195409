package embedded

import (
	"bytes"
	"context"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/server/v3/lease/leasehttp"
	"go.etcd.io/etcd/server/v3/proxy/grpcproxy/adapter"
	"google.golang.org/protobuf/proto"
)

// Leases returns a client like Conn's, whose renewals need not wait for a slow disk. A leader whose raft has waited for
// the disk renews a lease only after a linearizable read, which may outlast the lease. That read only proves that it
// still leads. So the read is skipped if stillLeader returns true, which must mean that no other member had been
// elected when stillLeader was called. A later leader restarts all leases.
func (s *Server) Leases(stillLeader func(context.Context) bool) pb.LeaseClient {
	return adapter.LeaseServerToLeaseClient(leases{v3rpc.NewQuotaLeaseServer(s.server), s, stillLeader})
}

type leases struct {
	pb.LeaseServer
	server      *Server
	stillLeader func(context.Context) bool
}

// LeaseKeepAlive implements pb.LeaseServer.
func (l leases) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	return l.LeaseServer.LeaseKeepAlive(renewals{stream, l})
}

// renew renews a lease with the handler at which a leader serves its followers. It returns nil if the request must go
// to etcd instead.
func (l leases) renew(ctx context.Context, r *pb.LeaseKeepAliveRequest) *pb.LeaseKeepAliveResponse {
	if !l.server.Leads() || !l.stillLeader(ctx) {
		return nil
	}
	body, _ := proto.Marshal(r) // it only has a number
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, leasehttp.LeasePrefix, bytes.NewReader(body))
	var got responseBuffer
	l.server.server.LeaseHandler().ServeHTTP(&got, request)
	renewed := &pb.LeaseKeepAliveResponse{}
	if got.failed || proto.Unmarshal(got.Bytes(), renewed) != nil {
		return nil
	}
	renewed.Header = &pb.ResponseHeader{ClusterId: l.server.ClusterID()}
	return renewed
}

// renewals is a stream that passes to etcd only the requests that leases.renew leaves unanswered.
type renewals struct {
	pb.Lease_LeaseKeepAliveServer
	leases leases
}

// Recv implements pb.Lease_LeaseKeepAliveServer.
func (s renewals) Recv() (*pb.LeaseKeepAliveRequest, error) {
	for {
		r, err := s.Lease_LeaseKeepAliveServer.Recv()
		if err != nil {
			return nil, err
		}
		renewed := s.leases.renew(s.Context(), r)
		if renewed == nil {
			return r, nil
		}
		if err := s.Send(renewed); err != nil {
			return nil, err
		}
	}
}

// responseBuffer is an http.ResponseWriter in memory.
type responseBuffer struct {
	bytes.Buffer
	failed bool
}

// Header implements http.ResponseWriter.
func (*responseBuffer) Header() http.Header { return http.Header{} }

// WriteHeader implements http.ResponseWriter.
func (r *responseBuffer) WriteHeader(status int) { r.failed = status != http.StatusOK }
