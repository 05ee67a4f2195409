package journal

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/shim/store"
)

// File is one of a Journal's files. Writes are aligned to blocks of 4 KiB, both in the file and in memory.
type File interface {
	io.ReaderAt
	io.WriterAt
	// Sync returns once all earlier writes are on disk.
	Sync() error
}

// Size is the initial length of a file in bytes. Files are preallocated so that appending does not change their length.
const Size = 16 << 20

// Journal is a store.Journal in two files.
type Journal struct {
	open   func() ([2]File, error)
	files  [2]File
	prefix string
	id     uint64
	active int   // the index of the file being written
	end    int64 // the offset of the next record in that file
	buf    []byte
	broken error // the error after which nothing can be appended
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
	j.fill(current.ownerMagic, []byte(j.prefix))
	for _, f := range j.files {
		if err := j.write(f, 0); err != nil {
			return 0, err
		}
	}
	return j.id, nil
}

// Fits implements store.Journal. A record that is larger than Size gets a file to itself.
func (j *Journal) Fits(size int) bool { return j.end == blockBytes || j.end+current.size(size) <= Size }

// Append implements store.Journal.
func (j *Journal) Append(record []byte) error {
	if j.broken != nil {
		return j.broken
	}
	j.fill(current.recordMagic, record)
	if err := j.write(j.files[j.active], j.end); err != nil {
		j.broken = err
		return err
	}
	j.end += int64(len(j.buf))
	return nil
}

// Turn implements store.Journal.
func (j *Journal) Turn() { j.active, j.end = 1-j.active, blockBytes }

// fill encodes an entry into j.buf.
func (j *Journal) fill(magic string, content []byte) {
	n := int(current.size(len(content)))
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
