package znodes

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Peer is ZooKeeper.proto's (since 2.1 Replication.proto's) ReplicationPeer:
// the data of replication/peers/*, 1.x to 3.x (ReplicationPeerConfigUtil).
type Peer struct {
	// ClusterKey is quorum:port:parent of the other cluster, or since 2.6 a
	// URI; empty where the endpoint needs none.
	ClusterKey string `json:"clusterKey,omitempty"`
	// Endpoint is the class that ships, empty for HBase's own.
	Endpoint      string         `json:"endpoint,omitempty"`
	Data          []BytesPair    `json:"-"`
	Configuration []payload.Pair `json:"-"`
	// Tables limits the peer to these tables and families.
	Tables     []TableFamilies `json:"tables,omitempty"`
	Namespaces []string        `json:"namespaces,omitempty"`
	// Bandwidth is the limit in bytes a second per server, 0 for none.
	Bandwidth int64 `json:"bandwidth,omitempty"`
	// ReplicateAll and what it leaves out exist since 2.1. All is nil where
	// the writer did not say, as 1.x does.
	ReplicateAll      *bool           `json:"replicateAll,omitempty"`
	ExcludeTables     []TableFamilies `json:"excludeTables,omitempty"`
	ExcludeNamespaces []string        `json:"excludeNamespaces,omitempty"`
	// Serial: since 2.1, in the order of the edits.
	Serial bool `json:"serial,omitempty"`
	// RemoteWALDir: 3.x, a peer of synchronous replication.
	RemoteWALDir string        `json:"remoteWalDir,omitempty"`
	Unknown      payload.Bytes `json:"-"`
}

// TableFamilies is TableCF: a table, and of its families these, or all.
type TableFamilies struct {
	Table    payload.TableName `json:"table,omitzero"`
	Families []string          `json:"families,omitempty"`
}

func (t TableFamilies) String() string {
	if len(t.Families) == 0 {
		return t.Table.String()
	}
	return t.Table.String() + ":" + codec.List(t.Families, func(s string) string { return s })
}

// BytesPair is HBase.proto's BytesBytesPair.
type BytesPair struct {
	First, Second payload.Bytes
}

// DecodePeer reads a body. As HBase does it takes the cluster key as plain
// text, with FormLegacy.
func DecodePeer(body []byte) (Peer, payload.Form, error) {
	p, form, err := decodePBUF(body, peer)
	if form == payload.FormUnknown {
		if !codec.IsText(body) {
			return Peer{}, payload.FormUnknown, fmt.Errorf("%w, nor is it text", err)
		}
		return Peer{ClusterKey: string(body)}, payload.FormLegacy, nil
	}
	return p, form, err
}

func peer(p *pb.ReplicationPeer) Peer {
	x := Peer{
		ClusterKey: p.GetClusterkey(), Endpoint: p.GetReplicationEndpointImpl(),
		Data: codec.Each(p.Data, bytesPair), Configuration: codec.Each(p.Configuration, pair),
		Tables: codec.Each(p.TableCfs, tableFamilies), Namespaces: codec.Each(p.Namespaces, text),
		Bandwidth:    p.GetBandwidth(),
		ReplicateAll: p.ReplicateAll, ExcludeTables: codec.Each(p.ExcludeTableCfs, tableFamilies),
		ExcludeNamespaces: codec.Each(p.ExcludeNamespaces, text), Serial: p.GetSerial(),
		RemoteWALDir: p.GetRemoteWalDir(),
		Unknown:      codec.Unknown(p),
	}
	// 1.x has the bandwidth at another number.
	var old pb.OldReplicationPeer
	if proto.Unmarshal(x.Unknown, &old) == nil && old.Bandwidth != nil {
		x.Bandwidth, x.Unknown = old.GetBandwidth(), codec.Unknown(&old)
	}
	return x
}

func bytesPair(p *pb.BytesBytesPair) BytesPair { return BytesPair{p.First, p.Second} }

func tableFamilies(p *pb.TableCF) TableFamilies {
	return TableFamilies{tableName(p.TableName), codec.Each(p.Families, text)}
}

// Summary implements Message. The configuration and the data stay out of it.
func (p Peer) Summary() string {
	s := "to " + codec.Clean(p.ClusterKey)
	if p.ClusterKey == "" {
		s = "to no cluster"
	}
	if p.Endpoint != "" {
		s += " by " + codec.Clean(p.Endpoint)
	}
	if len(p.Tables) > 0 {
		s += ", tables " + codec.List(p.Tables, TableFamilies.String)
	}
	if len(p.Namespaces) > 0 {
		s += ", namespaces " + codec.List(p.Namespaces, func(s string) string { return s })
	}
	if len(p.ExcludeTables) > 0 {
		s += ", not tables " + codec.List(p.ExcludeTables, TableFamilies.String)
	}
	if len(p.ExcludeNamespaces) > 0 {
		s += ", not namespaces " + codec.List(p.ExcludeNamespaces, func(s string) string { return s })
	}
	if p.Serial {
		s += ", serial"
	}
	if p.RemoteWALDir != "" {
		s += ", synchronous"
	}
	if p.Bandwidth != 0 {
		s += fmt.Sprintf(", at most %d bytes a second", p.Bandwidth)
	}
	return s
}
