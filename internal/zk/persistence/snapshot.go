package persistence

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"hash"
	"hash/adler32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/snappy"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file reads snapshots, whether plain or compressed, and verifies their checksums and digests.

const (
	snapshotMagic = 0x5a4b534e // ZKSN
	fileVersion   = 2
	noID          = -1
	digestVersion = 2
	seal          = "/"
)

// maxValueBytes is the largest --jute-maxbuffer. A longer path or value in a snapshot is a damaged length.
const maxValueBytes = 1 << 28

// readSnapshot reads a snapshot, and verifies its checksums and its digest.
func readSnapshot(f file) (*datatree.Tree, error) { return readPart(f, nil) }

// readPart is like readSnapshot, and keeps only the znodes in scope.
func readPart(f file, scope datatree.Scope) (*datatree.Tree, error) {
	in, err := os.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	plain, err := decompress(f.path, bufio.NewReaderSize(in, bufferBytes))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, err)
	}
	sum := adler32.New()
	r := jute.NewReader(io.TeeReader(plain, sum))
	r.MaxBuffer = maxValueBytes
	if magic := r.Int(); r.Err() == nil && magic != snapshotMagic {
		return nil, fmt.Errorf("%s: %w: it is not a snapshot", f.path, datatree.ErrDamaged)
	}
	r.Int()
	r.Long()
	t, err := datatree.ReadPart(r, scope)
	if err == nil {
		err = checkSeal(r, sum)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, asDamage(err))
	}
	t.Zxid = f.zxid
	if err := readTrailer(plain, sum, t); err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, asDamage(err))
	}
	if _, named := zxidOf(filepath.Base(f.path), snapshotPrefix); !named {
		t.Zxid = t.Newest()
	}
	return t, nil
}

// The sizes of the optional parts after the first seal. Each has a seal of its own.
const (
	sealBytes   = 13
	digestBytes = 20 + sealBytes // ZooKeeper 3.6 and later, unless digest.enabled=false
	zxidBytes   = 8 + sealBytes  // 3.9 and later
)

// readTrailer reads what follows the tree and its seal: the last transaction whose changes the tree may
// contain, with or without a digest.
func readTrailer(plain io.Reader, sum hash.Hash32, t *datatree.Tree) error {
	rest, err := io.ReadAll(io.LimitReader(plain, digestBytes+zxidBytes+1))
	if err != nil {
		return err
	}
	r := jute.NewReader(io.TeeReader(bytes.NewReader(rest), sum))
	if len(rest) == digestBytes || len(rest) == digestBytes+zxidBytes {
		zxid, version, digest := znode.Zxid(r.Long()), r.Int(), uint64(r.Long())
		if err := checkSeal(r, sum); err != nil {
			return err
		}
		markAhead(t, zxid)
		if version == digestVersion && zxid != 0 && zxid == t.Zxid && t.Whole() && !t.Agrees(digest) {
			return fmt.Errorf("%w: the digest of the tree is %x, and should be %x",
				datatree.ErrDamaged, t.Digest(), digest)
		}
		rest = rest[digestBytes:]
	}
	switch len(rest) {
	case 0:
		return nil
	case zxidBytes:
		markAhead(t, znode.Zxid(r.Long()))
		return checkSeal(r, sum)
	}
	return io.ErrUnexpectedEOF
}

// markAhead records that the tree may contain changes up to zxid. It ignores the first zxid of an epoch, which
// is not a transaction.
func markAhead(t *datatree.Tree, zxid znode.Zxid) {
	if zxid&counterMask != 0 {
		t.MarkAhead(zxid)
	}
}

// checkSeal reads a seal, and compares it with the checksum of everything read before it.
func checkSeal(r *jute.Reader, sum hash.Hash32) error {
	computed := int64(sum.Sum32())
	stored, end := r.Long(), r.String()
	switch {
	case r.Err() != nil:
		return r.Err()
	case stored != computed || end != seal:
		return fmt.Errorf("%w: the checksum is wrong", datatree.ErrDamaged)
	}
	return nil
}

// asDamage turns an error that the file's content has caused into a datatree.ErrDamaged.
func asDamage(err error) error {
	if isEOF(err) {
		return fmt.Errorf("%w: it ends early", datatree.ErrDamaged)
	}
	if errors.Is(err, jute.ErrNegative) || errors.Is(err, jute.ErrImplausible) {
		return fmt.Errorf("%w: %w", datatree.ErrDamaged, err)
	}
	return err
}

// decompress returns a reader of a snapshot's content. The file's extension names the compression
// (snapshot.compression.method).
func decompress(name string, in io.Reader) (io.Reader, error) {
	switch {
	case strings.HasSuffix(name, ".gz"):
		return gzip.NewReader(in)
	case strings.HasSuffix(name, ".snappy"):
		return newSnappyReader(in)
	}
	return in, nil
}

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
