package krb5

import (
	"bytes"
	"crypto/rand"
	"encoding/asn1"
	"encoding/binary"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
)

// First is the first byte of a framed token.
const First = 0x60

// Kind says what is in a framed token.
type Kind [2]byte

// The kinds: AP-REQ, AP-REP and KRB-ERROR.
var (
	Request = Kind{1, 0}
	Reply   = Kind{2, 0}
	Failure = Kind{3, 0}
)

// oid is 1.2.840.113554.1.2.2 in DER; behind it comes what the token is.
var oid = []byte{0x06, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 1, 2, 2}

// Frame puts a body into its frame.
func Frame(kind Kind, body []byte) []byte {
	return asn1tools.AddASNAppTag(append(append(bytes.Clone(oid), kind[:]...), body...), 0)
}

// Body takes the frame off a token; ok is false if it is none of that kind.
func Body(token []byte, kind Kind) (body []byte, ok bool) {
	var frame asn1.RawValue
	if rest, err := asn1.Unmarshal(token, &frame); err != nil || len(rest) > 0 || token[0] != First {
		return nil, false
	}
	if rest, ok := bytes.CutPrefix(frame.Bytes, oid); ok {
		return bytes.CutPrefix(rest, kind[:])
	}
	return nil, false
}

// Sequence is a number for a side's first message, of 30 bits and not 0.
func Sequence() int64 {
	var random [4]byte
	_, _ = rand.Read(random[:]) // never fails
	return 1 + int64(binary.BigEndian.Uint32(random[:])&0x3fffffff)
}
