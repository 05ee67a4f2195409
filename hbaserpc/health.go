package hbaserpc

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Transition is ClusterStatus.proto's RegionInTransition.
type Transition struct {
	Region RegionInfo
	State  payload.RegionState
	// Stamp is when the state last changed, in milliseconds since the Unix epoch. It is 0 if the master omits it.
	Stamp int64
}

func (m *Transition) message() *pb.RegionInTransition {
	return &pb.RegionInTransition{
		Spec: (&RegionSpecifier{Name: m.Region.Name()}).message(),
		RegionState: &pb.RegionState{
			RegionInfo: m.Region.message(), State: new(int32(m.State)), Stamp: new(uint64(m.Stamp)),
		},
	}
}

func (m *Transition) read(p *pb.RegionInTransition) error {
	m.State, m.Stamp = payload.RegionState(p.RegionState.GetState()), int64(p.RegionState.GetStamp())
	return m.Region.read(p.RegionState.RegionInfo)
}

// Task is ClusterStatus.proto's ServerTask: what a master of 2.5 or later is doing, or has just done.
type Task struct {
	Description, Status string
	// Completed is in milliseconds since the Unix epoch, and 0 unless the task has succeeded.
	Completed int64
}

// taskComplete is a ServerTask.State.
const taskComplete = 2

func (m *Task) message() *pb.ServerTask {
	p := &pb.ServerTask{Description: &m.Description, Status: &m.Status, State: new(int32)}
	if m.Completed != 0 {
		p.State, p.CompletionTime = new(int32(taskComplete)), new(uint64(m.Completed))
	}
	return p
}

func (m *Task) read(p *pb.ServerTask) error {
	m.Description, m.Status = p.GetDescription(), p.GetStatus()
	if p.GetState() == taskComplete {
		m.Completed = int64(p.GetCompletionTime())
	}
	return nil
}

// ReplicationSource is ClusterStatus.proto's ReplicationLoadSource: a replication queue of a region server.
type ReplicationSource struct {
	Peer string
	// Queue is the queue's ID. It is empty before HBase 2.3.
	Queue string
	// WALs counts the queued WALs, including the one that is being written.
	WALs  uint32
	LagMs uint64
}

func (m *ReplicationSource) message() *pb.ReplicationLoadSource {
	return &pb.ReplicationLoadSource{
		PeerId: &m.Peer, QueueId: unlessZero(&m.Queue), SizeOfLogQueue: &m.WALs, ReplicationLag: &m.LagMs,
		AgeOfLastShippedOp: new(uint64), TimeStampOfLastShippedOp: new(uint64),
	}
}

func (m *ReplicationSource) read(p *pb.ReplicationLoadSource) error {
	*m = ReplicationSource{p.GetPeerId(), p.GetQueueId(), p.GetSizeOfLogQueue(), p.GetReplicationLag()}
	return nil
}

// Flag stands for any message of MasterService that has a single bool, such as the responses of IsBalancerEnabled and
// the other switches. It is also the request of ListTableNamesByState, where On selects the enabled tables, and of
// IsSplitOrMergeEnabled, where On selects merges: the two values of MasterSwitchType are encoded like a bool.
type Flag struct{ On bool }

// Append implements Message.
func (m *Flag) Append(dst []byte) []byte { return encode(dst, &pb.Flag{On: &m.On}) }

// Decode implements Message.
func (m *Flag) Decode(b []byte) error {
	return decode(b, func(p *pb.Flag) error {
		m.On = p.GetOn()
		return nil
	})
}

// ReplicationPeer is Replication.proto's ReplicationPeerDescription.
type ReplicationPeer struct {
	ID     string
	State  payload.PeerState
	Config payload.PeerConfig
}

// ListReplicationPeersResponse is the response of MasterService.ListReplicationPeers, whose request may be Empty.
type ListReplicationPeersResponse struct{ Peers []ReplicationPeer }

// Append implements Message. It writes only the cluster key of a peer's configuration.
func (m *ListReplicationPeersResponse) Append(dst []byte) []byte {
	describe := func(peer *ReplicationPeer) *pb.ReplicationPeerDescription {
		return &pb.ReplicationPeerDescription{
			Id: &peer.ID, State: &pb.ReplicationState{State: new(int32(peer.State))},
			Config: present(encode(nil, &pb.ReplicationPeer{Clusterkey: &peer.Config.ClusterKey})),
		}
	}
	return encode(dst, &pb.ListReplicationPeersResponse{PeerDesc: all(m.Peers, describe)})
}

// Decode implements Message.
func (m *ListReplicationPeersResponse) Decode(b []byte) error {
	read := func(peer *ReplicationPeer, p *pb.ReplicationPeerDescription) (err error) {
		peer.ID, peer.State = p.GetId(), payload.PeerState(p.State.GetState())
		if peer.Config, _, err = znodes.DecodePeer(append([]byte("PBUF"), p.Config...)); err != nil {
			return fmt.Errorf("%w: peer %s: %w", ErrMalformed, peer.ID, err)
		}
		return nil
	}
	return decode(b, func(p *pb.ListReplicationPeersResponse) error { return readAll(&m.Peers, p.PeerDesc, read) })
}
