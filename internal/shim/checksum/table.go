package checksum

import (
	"encoding/binary"
	"hash/crc32"
	"strings"

	"github.com/hquorum/hquorum/shim/store"
)

// signTag is protobuf's tag of field 5 as a varint. The checksum stands before the message as an
// earlier value of that field, which the message then overrides. A field of its own would not do:
// earlier releases keep unknown fields when they change a table, and the checksum would be stale.
const signTag = 5 << 3

// Sign puts a checksum before the protobuf message of a table or a namespace (package schema).
func Sign(message []byte) []byte {
	return append(binary.AppendUvarint([]byte{signTag}, uint64(crc32.Checksum(message, castagnoli))), message...)
}

// Intact reports whether a value is as Sign returned it, or has no checksum.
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
