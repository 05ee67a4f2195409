package journal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/shim/store"
)

// This file appends entries to the two files, and encodes and reads single entries. The package documentation has their
// format.

// File is one of a Journal's files. Writes are aligned to blocks of 4 KiB, both in the file and in memory.
type File interface {
	io.ReaderAt
	io.WriterAt
	// Sync returns once all earlier writes are on disk.
	Sync() error
}

// Size is the initial length of a file in bytes. Files are preallocated so that appending does not change their length.
const Size = 16 << 20

// Journal is a store.Journal in two files. It has no lock: only one goroutine at a time, the Committer's, may use it.
type Journal struct {
	open   func() ([2]File, error)
	prefix string // the key prefix of the store

	// Start sets these.
	files [2]File
	// id is chosen at random, and is part of every entry. Recover ignores entries with another id, so the files need no
	// blanking between two runs.
	id uint64

	// active is the index of the file being written. Turn switches to the other file, whose records are then
	// overwritten, so the caller must make sure that the store has them.
	active int
	// end is the offset of the next record in the active file. After Start it is a multiple of blockBytes, and at least
	// blockBytes. The records between the first block and end are synced to disk.
	end int64
	// appendErr is the error of the first failed Append. That record may or may not be on disk, so every later Append
	// returns the same error.
	appendErr error
	buf       []byte // the entry being written, aligned for direct I/O
}

var _ store.Journal = (*Journal)(nil)

// New returns a Journal for the store with the given key prefix. Start calls open, which must return files that are
// either Prepared or filled by Blank.
func New(open func() ([2]File, error), prefix string) *Journal {
	return &Journal{open: open, prefix: prefix}
}

// Start implements store.Journal.
func (j *Journal) Start() (id uint64, err error) {
	if j.files, err = j.open(); err != nil {
		return 0, err
	}
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	j.id, j.end = binary.BigEndian.Uint64(random[:]), blockBytes
	j.encodeEntry(currentFormat.ownerMagic, []byte(j.prefix))
	for _, f := range j.files {
		if err := j.write(f, 0); err != nil {
			return 0, err
		}
	}
	return j.id, nil
}

// Fits implements store.Journal. A record that is larger than Size gets a file to itself.
func (j *Journal) Fits(size int) bool {
	return j.end == blockBytes || j.end+currentFormat.size(size) <= Size
}

// Append implements store.Journal.
func (j *Journal) Append(record []byte) error {
	if j.appendErr != nil {
		return j.appendErr
	}
	j.encodeEntry(currentFormat.recordMagic, record)
	if err := j.write(j.files[j.active], j.end); err != nil {
		j.appendErr = err
		return err
	}
	j.end += int64(len(j.buf))
	return nil
}

// Turn implements store.Journal.
func (j *Journal) Turn() { j.active, j.end = 1-j.active, blockBytes }

// encodeEntry encodes an entry into j.buf.
func (j *Journal) encodeEntry(magic string, content []byte) {
	n := int(currentFormat.size(len(content)))
	if cap(j.buf) < n {
		j.buf = directio.AlignedBlock(2 * n)
	}
	j.buf = j.buf[:n]
	encode(j.buf, magic, j.id, content)
}

func (j *Journal) write(f File, at int64) error {
	if _, err := f.WriteAt(j.buf, at); err != nil {
		return fmt.Errorf("write to the journal: %w", err)
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("write to the journal: %w", err)
	}
	return nil
}

const (
	blockBytes   = 4 << 10
	sectorBytes  = 512
	payloadBytes = sectorBytes - crc32.Size // the part of a sector that holds data
	headerBytes  = 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// format is a version of the file format.
type format struct {
	ownerMagic, recordMagic string
	payload                 int // the bytes of a sector that hold data
}

var (
	currentFormat = format{"hqjF", "hqjR", payloadBytes}
	legacyFormat  = format{"hqjf", "hqjr", sectorBytes}
)

// size returns how many bytes of a file an entry with length bytes of content occupies.
func (f format) size(length int) int64 {
	perBlock := int64(blockBytes / sectorBytes * f.payload)
	return (headerBytes + int64(length) + perBlock - 1) / perBlock * blockBytes
}

// Blank fills b with the content of unused blocks. The length of b must be a multiple of the block size.
func Blank(b []byte) {
	clear(b)
	writeSectorSums(b)
}

// writeSectorSums writes the checksum of each sector of b.
func writeSectorSums(b []byte) {
	for s := range slices.Chunk(b, sectorBytes) {
		binary.BigEndian.PutUint32(s[payloadBytes:], crc32.Checksum(s[:payloadBytes], castagnoli))
	}
}

func sectorIntact(s []byte) bool {
	return binary.BigEndian.Uint32(s[payloadBytes:]) == crc32.Checksum(s[:payloadBytes], castagnoli)
}

// encode writes an entry to b, which must have the length that format.size returns.
func encode(b []byte, magic string, id uint64, content []byte) {
	clear(b)
	copy(b, magic)
	binary.BigEndian.PutUint64(b[8:], id)
	binary.BigEndian.PutUint32(b[16:], uint32(len(content)))
	binary.BigEndian.PutUint32(b[4:], entrySum(b, content))
	content = content[copy(b[headerBytes:payloadBytes], content):]
	for at := sectorBytes; len(content) > 0; at += sectorBytes {
		content = content[copy(b[at:at+payloadBytes], content):]
	}
	writeSectorSums(b)
}

func entrySum(head, content []byte) uint32 {
	return crc32.Update(crc32.Checksum(head[8:headerBytes], castagnoli), castagnoli, content)
}

// entry is a record, or the owner's entry in the first block. Each begins at a block boundary.
type entry struct {
	id      uint64
	content []byte
}

var (
	// errNoEntry means that no complete entry begins at a block, and that there is no sign of a lost one.
	errNoEntry = errors.New("no entry")
	// errBadSector means that a sector has a wrong checksum.
	errBadSector = errors.New("a sector is damaged")
)

// read returns the entry that begins at offset at. Errors other than errNoEntry and errBadSector come from the disk.
func (f format) read(file File, magic string, at int64) (e entry, err error) {
	b, err := f.sectors(file, at, 1)
	if err != nil {
		return e, err
	}
	const maxContentBytes = 1 << 30
	length := binary.BigEndian.Uint32(b[16:])
	if string(b[:4]) != magic || length > maxContentBytes {
		return e, errNoEntry
	}
	end := headerBytes + int(length)
	if end > len(b) {
		if b, err = f.sectors(file, at, (end+f.payload-1)/f.payload); err != nil {
			return e, err
		}
	}
	if entrySum(b, b[headerBytes:end]) != binary.BigEndian.Uint32(b[4:]) {
		return e, errNoEntry
	}
	return entry{binary.BigEndian.Uint64(b[8:]), b[headerBytes:end]}, nil
}

// sectors reads n sectors and returns their payload.
func (f format) sectors(file File, at int64, n int) ([]byte, error) {
	b := make([]byte, n*sectorBytes)
	if got, err := file.ReadAt(b, at); got < len(b) {
		if errors.Is(err, io.EOF) {
			err = errNoEntry
		}
		return nil, err
	}
	if f == legacyFormat {
		return b, nil
	}
	for i := range n {
		s := b[i*sectorBytes:][:sectorBytes]
		switch {
		case sectorIntact(s):
			copy(b[i*payloadBytes:], s[:payloadBytes])
		case at+int64(i)*sectorBytes < Size:
			return nil, errBadSector
		default: // nothing beyond Size was blanked; a very large record was extending the file
			return nil, errNoEntry
		}
	}
	return b[:n*payloadBytes], nil
}
