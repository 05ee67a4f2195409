package persistence

import (
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/snappy"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
)

const (
	// snappyMagic begins a stream of snappy-java. Two versions follow, and then the blocks, each with its length.
	snappyMagic = 0x82534e41_50505900 - 1<<64 // "\x82SNAPPY\x00"
	// maxSnappyBlock bounds a block in bytes, both compressed and not. ZooKeeper's have 32 KiB.
	maxSnappyBlock = 16 << 20
)

// snappyReader decompresses snappy-java's format block by block, so a file cannot claim more memory than one needs.
type snappyReader struct {
	in    *jute.Reader
	block bytes.Buffer
}

func newSnappyReader(in io.Reader) (*snappyReader, error) {
	r := &snappyReader{in: jute.NewReader(in)}
	r.in.MaxBuffer = maxSnappyBlock
	if magic := r.in.Long(); r.in.Err() == nil && magic != snappyMagic {
		return nil, fmt.Errorf("%w: it is not in the format of snappy-java", datatree.ErrDamaged)
	}
	r.in.Long()
	return r, asDamage(r.in.Err())
}

// Read implements io.Reader.
func (r *snappyReader) Read(p []byte) (int, error) {
	for r.block.Len() == 0 {
		packed := r.in.Buffer()
		if err := r.in.Err(); err != nil {
			return 0, err
		}
		if n, err := snappy.DecodedLen(packed); err == nil && n > maxSnappyBlock {
			return 0, fmt.Errorf("%w: a compressed block claims to hold %d bytes", datatree.ErrDamaged, n)
		}
		plain, err := snappy.Decode(nil, packed)
		if err != nil {
			return 0, fmt.Errorf("%w: %w", datatree.ErrDamaged, err)
		}
		r.block = *bytes.NewBuffer(plain)
	}
	return r.block.Read(p)
}
