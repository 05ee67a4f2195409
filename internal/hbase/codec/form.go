package codec

import (
	"bytes"

	"google.golang.org/protobuf/proto"
)

// Magic begins a body that holds a protobuf.
const Magic = "PBUF"

// CutMagic cuts the magic off a body.
func CutMagic(body []byte) ([]byte, bool) { return bytes.CutPrefix(body, []byte(Magic)) }

// AppendPBUF appends the magic and a message.
func AppendPBUF(dst []byte, p proto.Message, unknown []byte) []byte {
	return Marshal(append(dst, Magic...), p, unknown)
}
