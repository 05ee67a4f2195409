package payload

import (
	"encoding/json"
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// MarshalJSON shows a peer without what may be secret: of its configuration and
// its data only the keys, and no unknown fields.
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

// PeerConfig is ZooKeeper.proto's (since 2.1 Replication.proto's) ReplicationPeer:
// the data of replication/peers/*, 1.x to 3.x (ReplicationPeerConfigUtil).
type PeerConfig struct {
	// ClusterKey is quorum:port:parent of the other cluster, or since 2.6 a
	// URI; empty where the endpoint needs none.
	ClusterKey string `json:"clusterKey,omitempty"`
	// Endpoint is the class that ships, empty for HBase's own.
	Endpoint      string      `json:"endpoint,omitempty"`
	Data          []BytesPair `json:"-"`
	Configuration []Pair      `json:"-"`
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

// TableFamilies is TableCF: a table, and of its families these, or all.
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
