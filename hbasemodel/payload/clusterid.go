package payload

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// ClusterID is ClusterId.proto's ClusterId: the data of hbaseid, 1.x to 3.x
// (ZKClusterId), the same id that <rootdir>/hbase.id holds.
type ClusterID struct {
	// ID is a UUID wherever HBase made it.
	ID      string `json:"id"`
	Unknown Bytes  `json:"unknown,omitempty"`
}

// DecodeClusterID reads a body. As HBase does it takes the id as plain text,
// with FormLegacy.
func DecodeClusterID(body []byte) (ClusterID, Form, error) {
	c, form, err := decodePBUF(body, func(p *pb.ClusterId) ClusterID {
		return ClusterID{p.GetClusterId(), codec.Unknown(p)}
	})
	if form == FormUnknown {
		if !codec.IsText(body) {
			return ClusterID{}, FormUnknown, fmt.Errorf("%w, nor is it text", err)
		}
		return ClusterID{ID: string(body)}, FormLegacy, nil
	}
	return c, form, err
}

// AppendBody implements Encodable.
func (c ClusterID) AppendBody(dst []byte) []byte {
	return codec.AppendPBUF(dst, &pb.ClusterId{ClusterId: &c.ID}, c.Unknown)
}

// Summary implements Message.
func (c ClusterID) Summary() string { return codec.Clean(c.ID) }
