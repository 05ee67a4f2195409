package embedded

import (
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// The node gets no ticks, so only the message can make it ask for votes.
func TestPreVote(t *testing.T) {
	storage := raft.NewMemoryStorage()
	err := storage.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	node := raft.RestartNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, MaxInflightMsgs: 1, MaxSizePerMsg: 1 << 10, Storage: storage,
		PreVote: Config{Cluster: &Cluster{}}.etcdConfig().PreVote,
	})
	defer node.Stop()
	err = node.Step(t.Context(), electionTimeout(1))
	if got := node.Status().RaftState; err != nil || got != raft.StatePreCandidate {
		t.Errorf("Step() = %v, and the node is in %v; want %v", err, got, raft.StatePreCandidate)
	}
}
