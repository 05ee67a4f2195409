package record

import "encoding/binary"

// Clock is what a server of build 70f9f03 notes in the store once a minute, so that a backup
// can be told for one. A snapshot has it, too.
type Clock struct {
	// Time is when this was noted, in milliseconds since the Unix epoch.
	Time int64
	// Age is the store's at that time; a store that is younger than its Clock
	// says was restored.
	Age uint64
}

// Append encodes c behind dst.
func (c Clock) Append(dst []byte) []byte {
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, c.Time)
	return binary.AppendUvarint(dst, c.Age)
}

// DecodeClock decodes what Append made.
func DecodeClock(b []byte) (Clock, error) {
	c := open(b)
	x := Clock{Time: c.int64(), Age: c.uvarint()}
	return decoded(&c, x)
}
