package znodes

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file decodes the znodes of replication peers.

// DecodePeer decodes the body of replication/peers/*. Like HBase, it also accepts a cluster key in plain text, and then
// returns FormLegacy.
func DecodePeer(body []byte) (payload.PeerConfig, payload.Form, error) {
	p, form, err := decodePBUF(body, peer)
	if form == payload.FormUnknown {
		if !codec.IsText(body) {
			return payload.PeerConfig{}, payload.FormUnknown, fmt.Errorf("%w, nor is it text", err)
		}
		return payload.PeerConfig{ClusterKey: string(body)}, payload.FormLegacy, nil
	}
	return p, form, err
}

func peer(p *pb.ReplicationPeer) payload.PeerConfig {
	x := payload.PeerConfig{
		ClusterKey: p.GetClusterkey(), Endpoint: p.GetReplicationEndpointImpl(),
		Data: codec.Each(p.Data, bytesPair), Configuration: codec.Each(p.Configuration, pair),
		Tables: codec.Each(p.TableCfs, tableFamilies), Namespaces: codec.Each(p.Namespaces, text),
		Bandwidth:    p.GetBandwidth(),
		ReplicateAll: p.ReplicateAll, ExcludeTables: codec.Each(p.ExcludeTableCfs, tableFamilies),
		ExcludeNamespaces: codec.Each(p.ExcludeNamespaces, text), Serial: p.GetSerial(),
		RemoteWALDir: p.GetRemoteWalDir(),
		Unknown:      codec.Unknown(p),
	}
	// HBase 1.x stores the bandwidth under another field number.
	var old pb.OldReplicationPeer
	if proto.Unmarshal(x.Unknown, &old) == nil && old.Bandwidth != nil {
		x.Bandwidth, x.Unknown = old.GetBandwidth(), codec.Unknown(&old)
	}
	return x
}

func bytesPair(p *pb.BytesBytesPair) payload.BytesPair {
	return payload.BytesPair{First: p.First, Second: p.Second}
}

func tableFamilies(p *pb.TableCF) payload.TableFamilies {
	return payload.TableFamilies{Table: tableName(p.TableName), Families: codec.Each(p.Families, text)}
}

// ReplicationState is the protobuf message in replication/peers/*/peer-state, in HBase 1.x to 3.x
// (ZKReplicationPeerStorage).
type ReplicationState struct {
	State   payload.PeerState `json:"state"`
	Unknown payload.Bytes     `json:"unknown,omitempty"`
}

// DecodeReplicationState decodes the body of such a znode.
func DecodeReplicationState(body []byte) (ReplicationState, payload.Form, error) {
	return decodePBUF(body, func(p *pb.ReplicationState) ReplicationState {
		return ReplicationState{payload.PeerState(p.GetState()), codec.Unknown(p)}
	})
}

// AppendBody implements Encodable.
func (r ReplicationState) AppendBody(dst []byte) []byte {
	return codec.AppendPBUF(dst, &pb.ReplicationState{State: new(int32(r.State))}, r.Unknown)
}

// Summary implements Message.
func (r ReplicationState) Summary() string { return r.State.String() }

// SyncReplicationState is the protobuf message in replication/peers/*/sync-rep-state and new-sync-rep-state, in HBase
// 3.x.
type SyncReplicationState struct {
	State   payload.SyncState `json:"state"`
	Unknown payload.Bytes     `json:"unknown,omitempty"`
}

// DecodeSyncReplicationState decodes the body of such a znode.
func DecodeSyncReplicationState(body []byte) (SyncReplicationState, payload.Form, error) {
	return decodePBUF(body, func(p *pb.SyncReplicationState) SyncReplicationState {
		return SyncReplicationState{payload.SyncState(p.GetState()), codec.Unknown(p)}
	})
}

// Summary implements Message.
func (r SyncReplicationState) Summary() string { return r.State.String() }

// PeerTables is the data of replication/peers/*/tableCFs, 1.x: text like
// "t1:cf1,cf2;ns:t2". It is kept as it is written.
type PeerTables struct {
	Text string `json:"text"`
}

// DecodePeerTables decodes the body of such a znode.
func DecodePeerTables(body []byte) (PeerTables, payload.Form, error) {
	switch {
	case len(body) == 0:
		return PeerTables{}, formOf(body), nil
	case !codec.IsText(body):
		return PeerTables{}, payload.FormUnknown, payload.ErrMalformed
	}
	return PeerTables{Text: string(body)}, payload.FormText, nil
}

// Summary implements Message.
func (p PeerTables) Summary() string {
	if p.Text == "" {
		return "every table"
	}
	return codec.Clean(p.Text)
}
