package record

import (
	"encoding/binary"

	"github.com/hquorum/hquorum/shim/znode"
)

// Arrival says who made a noted ephemeral znode. It is written again when another
// shim takes over the session.
type Arrival struct {
	Czxid znode.Zxid
	// Timeout is the session's, in milliseconds.
	Timeout int32
	// Address is the client's, Server the id of the server that keeps the session, empty
	// while the client has no connection.
	Address, Server string
}

// Append encodes a behind dst.
func (a Arrival) Append(dst []byte) []byte {
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, int64(a.Czxid))
	dst = binary.AppendVarint(dst, int64(a.Timeout))
	dst = appendString(dst, a.Address)
	return append(dst, a.Server...)
}

// DecodeArrival decodes what Append made.
func DecodeArrival(b []byte) (Arrival, error) {
	c := open(b)
	a := Arrival{Czxid: c.zxid(), Timeout: c.int32(), Address: c.string(), Server: string(c.rest())}
	return decoded(&c, a)
}
