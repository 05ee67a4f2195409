package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// maxGaps is how many gaps a Provenance keeps. Servers that cannot reach each other add one per second, so this
// outlasts the longest session timeout of 180 s.
const maxGaps = 200

// Provenance describes which zxids and sessions cannot have come from this tree. It may be incomplete, but is never
// wrong. The zero value claims nothing.
type Provenance struct {
	// BootstrapZxid is the first zxid of a tree that started empty. It is 0 for a tree that was restored, imported or
	// moved.
	BootstrapZxid znode.Zxid
	// Tag is chosen at random together with BootstrapZxid. The passwords of the tree's sessions begin with it.
	Tag [4]byte
	// Gaps are the latest ranges that a writer skipped when it took over, oldest first.
	Gaps []Gap
}

// Gap holds the zxids between two consecutive transactions. Both bounds are exclusive.
type Gap struct{ After, Before znode.Zxid }

// Skipped reports whether z lies in a gap. A client that has seen such a zxid has seen writes that the tree lacks.
func (p Provenance) Skipped(z znode.Zxid) bool {
	return slices.ContainsFunc(p.Gaps, func(g Gap) bool { return g.After < z && z < g.Before })
}

// Foreign reports whether a session with this password, whose client has seen a zxid, belongs to another tree. last is
// this tree's last zxid. The zxid alone does not prove that, because etcd may have been restored. Neither does the
// password, because a client may send a wrong one.
func (p Provenance) Foreign(password []byte, seen, last znode.Zxid) bool {
	unused := seen < p.BootstrapZxid || seen > last || p.Skipped(seen)
	return p.BootstrapZxid != 0 && seen > 0 && unused && !bytes.HasPrefix(password, p.Tag[:])
}

// With returns a copy of p that also has the gap g.
func (p Provenance) With(g Gap) Provenance {
	p.Gaps = slices.Concat(p.Gaps[max(len(p.Gaps)-maxGaps+1, 0):], []Gap{g})
	return p
}

// Put returns the op that stores p.
func (p Provenance) Put() store.Op { return store.Op{Key: ProvenanceKey, Value: p.Append(nil)} }

// Append appends the encoding of p to dst. It ends with a CRC-32, because the checksum of the log does not cover it.
func (p Provenance) Append(dst []byte) []byte {
	begin := len(dst)
	dst = append(binary.AppendVarint(append(dst, version), int64(p.BootstrapZxid)), p.Tag[:]...)
	dst = binary.AppendUvarint(dst, uint64(len(p.Gaps)))
	var last znode.Zxid
	for _, g := range p.Gaps {
		dst = binary.AppendVarint(binary.AppendVarint(dst, int64(g.After-last)), int64(g.Before-g.After))
		last = g.Before
	}
	return binary.BigEndian.AppendUint32(dst, crc32.ChecksumIEEE(dst[begin:]))
}

// DecodeProvenance decodes the output of Provenance.Append.
func DecodeProvenance(b []byte) (Provenance, error) {
	c := open(b)
	p := Provenance{BootstrapZxid: c.zxid()}
	copy(p.Tag[:], c.take(len(p.Tag)))
	var last znode.Zxid
	for range c.count() {
		after := last + c.zxid()
		last = after + c.zxid()
		p.Gaps = append(p.Gaps, Gap{after, last})
	}
	sum := c.take(crc32.Size)
	if sum != nil && binary.BigEndian.Uint32(sum) != crc32.ChecksumIEEE(b[:len(b)-crc32.Size]) {
		c.fail()
	}
	return decoded(&c, p)
}
