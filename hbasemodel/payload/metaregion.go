package payload

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// MetaRegionServer is ZooKeeper.proto's MetaRegionServer: the data of
// meta-region-server and, for replica N of hbase:meta, of meta-region-server-N.
// 1.x: written by the region server; 2.x and later: by the master, since 2.5 as
// a mirror only (MetaTableLocator.setMetaLocation).
type MetaRegionServer struct {
	Server ServerName `json:"server"`
	// RPCVersion is 0 in every version so far.
	RPCVersion uint32      `json:"rpcVersion,omitempty"`
	State      RegionState `json:"state"`
	// StateAssumed: the writer left the state out, which HBase reads as OPEN.
	StateAssumed bool  `json:"stateAssumed,omitempty"`
	Unknown      Bytes `json:"unknown,omitempty"`
}

// DecodeMetaRegionServer reads a body. As HBase does it takes what was written
// before protobuf, with FormLegacy: a server name or host:port as text.
func DecodeMetaRegionServer(body []byte) (MetaRegionServer, Form, error) {
	m, form, err := decodePBUF(body, func(p *pb.MetaRegionServer) MetaRegionServer {
		return MetaRegionServer{serverName(p.Server), p.GetRpcVersion(), RegionState(p.GetState()), p.State == nil,
			codec.Unknown(p)}
	})
	if form == FormUnknown {
		if s, legacy := legacyServer(body); legacy == nil {
			return MetaRegionServer{Server: s, State: RegionOpen, StateAssumed: true}, FormLegacy, nil
		}
	}
	return m, form, err
}

// AppendBody implements Encodable.
func (m MetaRegionServer) AppendBody(dst []byte) []byte {
	p := &pb.MetaRegionServer{Server: m.Server.message(), RpcVersion: &m.RPCVersion}
	if !m.StateAssumed {
		p.State = new(int32(m.State))
	}
	return codec.AppendPBUF(dst, p, m.Unknown)
}

// Summary implements Message.
func (m MetaRegionServer) Summary() string {
	return fmt.Sprintf("%s, %s", codec.Clean(m.Server.String()), m.State)
}

// RegionState is ClusterStatus.proto's RegionState.State. Numbers that this
// list does not have stay as they are.
type RegionState int32

// The states, and the version that brought the later ones.
const (
	RegionOffline RegionState = iota
	RegionPendingOpen
	RegionOpening
	RegionOpen
	RegionPendingClose
	RegionClosing
	RegionClosed
	RegionSplitting
	RegionSplit
	RegionFailedOpen
	RegionFailedClose
	RegionMerging
	RegionMerged
	RegionSplittingNew
	RegionMergingNew
	RegionAbnormallyClosed // 2.2
)

var regionStateNames = []string{
	"OFFLINE", "PENDING_OPEN", "OPENING", "OPEN", "PENDING_CLOSE", "CLOSING", "CLOSED", "SPLITTING", "SPLIT",
	"FAILED_OPEN", "FAILED_CLOSE", "MERGING", "MERGED", "SPLITTING_NEW", "MERGING_NEW", "ABNORMALLY_CLOSED",
}

func (s RegionState) String() string { return codec.EnumName(regionStateNames, int32(s)) }

// MarshalText gives the name.
func (s RegionState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
