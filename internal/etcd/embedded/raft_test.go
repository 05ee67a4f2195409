package embedded

import (
	"errors"
	"fmt"
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// threeVoters returns the log of a new cluster, which ends at index 1.
func threeVoters(t *testing.T) *raft.MemoryStorage {
	t.Helper()
	storage := raft.NewMemoryStorage()
	err := storage.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return storage
}

func raftConfig(storage raft.Storage) *raft.Config {
	return &raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, MaxInflightMsgs: 1, MaxSizePerMsg: 1 << 10, Storage: storage,
		PreVote: Config{Cluster: &Cluster{}}.etcdConfig().PreVote,
		Logger:  &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, // each embedded etcd replaces the global one
	}
}

// The node gets no ticks, so only the message can make it ask for votes.
func TestPreVoteMessageMakesRaftAskForVotes(t *testing.T) {
	node := raft.RestartNode(raftConfig(threeVoters(t)))
	defer node.Stop()
	err := node.Step(t.Context(), electionTimeout(1))
	if got := node.Status().RaftState; err != nil || got != raft.StatePreCandidate {
		t.Errorf("Step() = %v, and the node is in %v; want %v", err, got, raft.StatePreCandidate)
	}
}

func TestElectionDuringCompactionIsNoDamage(t *testing.T) {
	storage, term, last := threeVoters(t), uint64(1), uint64(2)
	filled := errors.Join(storage.Append([]*raftpb.Entry{{Term: &term, Index: &last}}),
		storage.SetHardState(&raftpb.HardState{Term: &term, Commit: &last}))
	node, err := raft.NewRawNode(raftConfig(storage))
	err = errors.Join(filled, err, storage.Compact(last))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		got := StartError("/data", fault.Crash{Reason: fmt.Sprint(recover())})
		if !errors.Is(got, fault.ErrRestart) || errors.As(got, new(fault.DamageError)) {
			t.Errorf("got %q, want a restart with the same data", got)
		}
	}()
	_ = node.Campaign() // it panics
}
