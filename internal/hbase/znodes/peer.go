package znodes

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// DecodePeer reads a body. As HBase does it takes the cluster key as plain
// text, with FormLegacy.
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
	// 1.x has the bandwidth at another number.
	var old pb.OldReplicationPeer
	if proto.Unmarshal(x.Unknown, &old) == nil && old.Bandwidth != nil {
		x.Bandwidth, x.Unknown = old.GetBandwidth(), codec.Unknown(&old)
	}
	return x
}

func bytesPair(p *pb.BytesBytesPair) payload.BytesPair { return payload.BytesPair{p.First, p.Second} }

func tableFamilies(p *pb.TableCF) payload.TableFamilies {
	return payload.TableFamilies{tableName(p.TableName), codec.Each(p.Families, text)}
}
