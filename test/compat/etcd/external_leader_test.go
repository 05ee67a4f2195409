package etcd_test

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Renewals go to the member that leads an external etcd, and follow the leadership.
func TestRenewalsGoToTheLeader(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	members, err := peer.StartEtcdCluster(t.Context(), 3, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Endpoint())
		peer.Own(t, m)
	}
	b, err := backend.External(ctx, backend.ExternalConfig{Endpoints: endpoints, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	lease, err := b.Lease.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 600})
	if err != nil {
		t.Fatal(err)
	}
	// renews tells which member answers a stream that is opened now.
	renews := func() uint64 {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		stream, err := b.Lease.LeaseKeepAlive(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}); err != nil {
			t.Fatal(err)
		}
		resp, err := stream.Recv()
		if err != nil {
			t.Fatal(err)
		}
		if resp.TTL != lease.TTL {
			t.Errorf("the lease lives on for %d s, want %d", resp.TTL, lease.TTL)
		}
		return resp.Header.MemberId
	}
	for range 3 {
		ids := map[string]uint64{}
		leader := ""
		for _, e := range endpoints {
			s, err := b.Client.Status(ctx, e)
			if err != nil {
				t.Fatal(err)
			}
			if ids[e] = s.Header.MemberId; s.Leader == s.Header.MemberId {
				leader = e
			}
		}
		// The client's own connection takes turns: six times in a row is no accident.
		for row := 0; row < 6; row++ {
			if renews() == ids[leader] {
				continue
			}
			row = -1
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
				t.Fatal("the leader is not asked")
			}
		}
		one, err := clientv3.New(clientv3.Config{Endpoints: []string{leader}, Logger: zap.NewNop()})
		if err != nil {
			t.Fatal(err)
		}
		for e, id := range ids {
			if e != leader {
				_, err = one.MoveLeader(ctx, id)
				break
			}
		}
		if err := one.Close(); err != nil {
			t.Error(err)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
