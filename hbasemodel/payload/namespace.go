package payload

import (
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Namespace is HBase.proto's NamespaceDescriptor: the data of namespace/*, 1.x
// and 2.x, a protobuf without "PBUF" (ZKNamespaceManager).
type Namespace struct {
	Name          string `json:"name"`
	Configuration []Pair `json:"configuration,omitempty"`
	Unknown       Bytes  `json:"unknown,omitempty"`
}

// DecodeNamespace reads a body.
func DecodeNamespace(body []byte) (Namespace, Form, error) {
	if len(body) == 0 {
		return Namespace{}, formOf(body), ErrNoPayload
	}
	n, err := codec.Unmarshal(body, func(p *pb.NamespaceDescriptor) Namespace {
		return Namespace{string(p.Name), codec.Each(p.Configuration, pair), codec.Unknown(p)}
	})
	if err != nil {
		return n, FormUnknown, err
	}
	return n, FormBare, nil
}

// AppendBody implements Encodable.
func (n Namespace) AppendBody(dst []byte) []byte {
	return codec.Marshal(dst, &pb.NamespaceDescriptor{Name: []byte(n.Name),
		Configuration: codec.Each(n.Configuration, Pair.message)}, n.Unknown)
}

// Summary implements Message.
func (n Namespace) Summary() string {
	if len(n.Configuration) == 0 {
		return codec.Clean(n.Name)
	}
	return codec.Clean(n.Name) + ", " +
		codec.List(n.Configuration, func(p Pair) string { return p.Name + "=" + p.Value })
}
