package files

import (
	"google.golang.org/protobuf/encoding/protowire"
)

// fields holds fields 1 to 6 of a protobuf message. Unlike proto.Unmarshal, decodeFields copies nothing.
type fields struct {
	number [7]uint64
	bytes  [7][]byte
}

// decodeFields decodes a message. kinds has one letter for each field, starting at 1: n for a number, b for bytes.
// It skips further fields, which a later etcd may have added. Fields that are out of order are errors.
func decodeFields(message []byte, kinds string) (f fields, ok bool) {
	for last := protowire.Number(0); len(message) > 0; {
		field, wire, n := protowire.ConsumeTag(message)
		if n < 0 || field < last || field == last && int(field) <= len(kinds) {
			return f, false
		}
		switch message = message[n:]; {
		case int(field) > len(kinds):
			n = protowire.ConsumeFieldValue(field, wire, message)
		case wire == protowire.VarintType && kinds[field-1] == 'n':
			f.number[field], n = protowire.ConsumeVarint(message)
		case wire == protowire.BytesType && kinds[field-1] == 'b':
			f.bytes[field], n = protowire.ConsumeBytes(message)
		default:
			return f, false
		}
		if n < 0 {
			return f, false
		}
		message, last = message[n:], field
	}
	return f, true
}
