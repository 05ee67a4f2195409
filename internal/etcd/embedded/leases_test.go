package embedded

import (
	"context"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestOnlyAnUnopposedLeaderRenewsWithoutEtcdsCheck(t *testing.T) {
	t.Parallel()
	m := startSlowMember(t, nil)
	lease, err := m.client.Grant(t.Context(), 600)
	m.must(err)
	for _, unopposed := range []bool{true, false} {
		stream, err := m.Leases(func(context.Context) bool { return unopposed }).LeaseKeepAlive(t.Context())
		m.must(err)
		for id, ttl := range map[int64]int64{int64(lease.ID): 600, int64(lease.ID) + 1: 0} {
			m.must(stream.Send(&pb.LeaseKeepAliveRequest{ID: id}))
			got, err := stream.Recv()
			m.must(err)
			// Only etcd's own responses name the member. Only etcd reports that a lease is gone.
			byEtcd, wantByEtcd := got.Header.MemberId != 0, !unopposed || ttl == 0
			if got.ID != id || got.TTL != ttl || got.Header.ClusterId != m.ClusterID() || byEtcd != wantByEtcd {
				t.Errorf("unopposed = %t: got %v; want lease %d with a TTL of %d, from etcd: %t",
					unopposed, got, id, ttl, wantByEtcd)
			}
		}
	}
}
