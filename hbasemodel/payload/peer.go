package payload

import (
	"encoding/json"
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// MarshalJSON omits what may be secret: the values of the peer's configuration and data, and unknown fields.
func (p PeerConfig) MarshalJSON() ([]byte, error) {
	type shown PeerConfig // the same, without this method
	peer := struct {
		shown
		ConfigurationKeys []string `json:"configurationKeys,omitempty"`
		DataKeys          []Bytes  `json:"dataKeys,omitempty"`
	}{shown: shown(p)}
	for _, pair := range p.Configuration {
		peer.ConfigurationKeys = append(peer.ConfigurationKeys, pair.Name)
	}
	for _, pair := range p.Data {
		peer.DataKeys = append(peer.DataKeys, pair.First)
	}
	return json.Marshal(peer)
}

// PeerConfig is the message ReplicationPeer of ZooKeeper.proto, or since HBase 2.1 of Replication.proto. It is the data
// of replication/peers/* in HBase 1.x to 3.x (ReplicationPeerConfigUtil).
type PeerConfig struct {
	// ClusterKey is the other cluster's quorum:port:parent, or since 2.6 a URI. It is empty if the endpoint needs none.
	ClusterKey string `json:"clusterKey,omitempty"`
	// Endpoint is the class that ships the edits, or empty for HBase's default.
	Endpoint      string      `json:"endpoint,omitempty"`
	Data          []BytesPair `json:"-"`
	Configuration []Pair      `json:"-"`
	// Tables limits the peer to these tables and families.
	Tables     []TableFamilies `json:"tables,omitempty"`
	Namespaces []string        `json:"namespaces,omitempty"`
	// Bandwidth is the limit in bytes a second per server, 0 for none.
	Bandwidth int64 `json:"bandwidth,omitempty"`
	// ReplicateAll and the exclusions exist since 2.1. ReplicateAll is nil if it was not written, as in 1.x.
	ReplicateAll      *bool           `json:"replicateAll,omitempty"`
	ExcludeTables     []TableFamilies `json:"excludeTables,omitempty"`
	ExcludeNamespaces []string        `json:"excludeNamespaces,omitempty"`
	// Serial means that edits are replicated in their original order. It exists since 2.1.
	Serial bool `json:"serial,omitempty"`
	// RemoteWALDir is set for a peer of synchronous replication, in 3.x.
	RemoteWALDir string `json:"remoteWalDir,omitempty"`
	Unknown      Bytes  `json:"-"`
}

// Summary implements Message. The configuration and the data stay out of it.
func (p PeerConfig) Summary() string {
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

// TableFamilies is TableCF: a table and some of its column families. An empty list means all of them.
type TableFamilies struct {
	Table    TableName `json:"table,omitzero"`
	Families []string  `json:"families,omitempty"`
}

func (t TableFamilies) String() string {
	if len(t.Families) == 0 {
		return t.Table.String()
	}
	return t.Table.String() + ":" + codec.List(t.Families, func(s string) string { return s })
}

// BytesPair is HBase.proto's BytesBytesPair.
type BytesPair struct {
	First, Second Bytes
}
