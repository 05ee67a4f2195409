package record

import (
	"encoding/binary"
	"errors"

	"github.com/hquorum/hquorum/shim/znode"
)

// ErrRestoring: what a Meta should be is a Restoring.
var ErrRestoring = errors.New("a restore was started here but not finished: run `hquorum snapshot restore` again")

// restoring stands where records have their version. Every build that does not
// know it refuses a Meta that begins so.
const restoring = 0xff

// Restoring stands in the place of the Meta while a snapshot is restored, so that
// no server takes for a tree what is one by halves.
type Restoring struct {
	// Floor is what zxids will have to be above: nobody forgets that who is
	// interrupted.
	Floor znode.Zxid
	// Time is when the restore began, in milliseconds since the Unix epoch.
	Time int64
}

// Append encodes r behind dst.
func (r Restoring) Append(dst []byte) []byte {
	dst = append(dst, restoring)
	dst = binary.AppendVarint(dst, int64(r.Floor))
	return binary.AppendVarint(dst, r.Time)
}

// IsRestoring reports whether b, found under MetaKey, is a Restoring.
func IsRestoring(b []byte) bool { return len(b) > 0 && b[0] == restoring }

// DecodeRestoring decodes what Append made.
func DecodeRestoring(b []byte) (Restoring, error) {
	if !IsRestoring(b) {
		return Restoring{}, ErrVersion
	}
	c := cursor{b: b[1:]}
	r := Restoring{Floor: c.zxid(), Time: c.int64()}
	return decoded(&c, r)
}
