package checksum

import (
	"encoding/binary"
	"hash/crc32"
	"strings"

	"github.com/hquorum/hquorum/shim/store"
)

// signTag is the protobuf tag of field 5 with wire type varint. The checksum precedes the message as an earlier value
// of that field, which the message then overrides. A separate field would not work: earlier releases preserve unknown
// fields when they change a table, so the checksum would become stale.
const signTag = 5 << 3

// Sign prepends a checksum to the protobuf message of a table or a namespace (package schema).
func Sign(message []byte) []byte {
	return append(binary.AppendUvarint([]byte{signTag}, uint64(crc32.Checksum(message, castagnoli))), message...)
}

// Intact reports whether value is unchanged since Sign returned it, or has no checksum.
func Intact(value []byte) bool {
	if len(value) == 0 || value[0] != signTag {
		return true
	}
	sum, n := binary.Uvarint(value[1:])
	return n > 0 && sum == uint64(crc32.Checksum(value[1+n:], castagnoli))
}

// IsTable reports whether a key belongs to package schema.
func IsTable(key store.Key) bool {
	return strings.HasPrefix(string(key), "t/") || strings.HasPrefix(string(key), "h/")
}
