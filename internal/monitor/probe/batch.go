package probe

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
)

// emptyBatch is a MultiRequest that names regions, and does nothing in them. hbaserpc.MultiRequest would allocate
// several objects for each region.
type emptyBatch []openRegion

// Append implements hbaserpc.Message.
func (b emptyBatch) Append(dst []byte) []byte {
	const field1 = 1<<3 | byte(protowire.BytesType) // MultiRequest.regionAction and RegionAction.region
	const byName = "\x08\x01\x12"                   // RegionSpecifier.type is REGION_NAME, and its value follows
	for _, r := range b {
		specifier := len(byName) + protowire.SizeBytes(len(r.full))
		dst = protowire.AppendVarint(append(dst, field1), uint64(1+protowire.SizeBytes(specifier)))
		dst = protowire.AppendVarint(append(dst, field1), uint64(specifier))
		dst = protowire.AppendBytes(append(dst, byName...), r.full)
	}
	return dst
}

// Decode implements hbaserpc.Message. A request is only sent.
func (emptyBatch) Decode([]byte) error { return errors.ErrUnsupported }
