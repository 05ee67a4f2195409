package files

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// TestUnusedWithPendingEntry stops a server before its database has applied the last entry of its WAL.
func TestUnusedWithPendingEntry(t *testing.T) {
	for name, c := range map[string]struct {
		kind    raftpb.EntryType
		request *pb.InternalRaftRequest
		want    bool
	}{
		"etcd's version": {raftpb.EntryNormal, &pb.InternalRaftRequest{
			ClusterVersionSet: &membershippb.ClusterVersionSetRequest{Ver: "3.7.0"},
		}, true},
		"a put":         {raftpb.EntryNormal, &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("k")}}, false},
		"a transaction": {raftpb.EntryNormal, &pb.InternalRaftRequest{Txn: &pb.TxnRequest{}}, false},
		"a new member":  {raftpb.EntryConfChange, nil, false},
	} {
		data, err := proto.Marshal(c.request)
		if err != nil {
			t.Fatal(err)
		}
		f := &Files{
			log: &raftLog{member: 1, entries: []raftEntry{{position{1, 1}, c.kind, data}}},
			db:  &database{members: map[uint64]*membership.Member{1: {}}},
		}
		if got := f.Settled(); got != c.want {
			t.Errorf("Settled with %s pending = %v; want %v", name, got, c.want)
		}
	}
}
