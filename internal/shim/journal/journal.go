package journal

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/shim/store"
)

// File is what a Journal is kept in. Writes begin and end with blocks of 4 KiB, in the file and in memory.
type File interface {
	io.ReaderAt
	io.WriterAt
	// Sync returns when what was written is on disk.
	Sync() error
}

// Size is how long a file is made at first, so that its length does not change with each record.
const Size = 16 << 20

// Journal is a store.Journal in two files.
type Journal struct {
	open   func() ([2]File, error)
	files  [2]File
	prefix string
	id     uint64
	at     int   // the file that is written
	end    int64 // of what it holds
	buf    []byte
	broken error // why nothing can be written any more
}

var _ store.Journal = (*Journal)(nil)

// New returns a Journal for the store of that prefix. Start opens the files, which are Prepared or Blank then.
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
	j.id, j.end = binary.BigEndian.Uint64(random[:]), block
	j.fill(current.ownerMagic, []byte(j.prefix))
	for _, f := range j.files {
		if err := j.write(f, 0); err != nil {
			return 0, err
		}
	}
	return j.id, nil
}

// Fits implements store.Journal. A record that is larger than a file has that for itself.
func (j *Journal) Fits(size int) bool { return j.end == block || j.end+current.size(size) <= Size }

// Append implements store.Journal.
func (j *Journal) Append(record []byte) error {
	if j.broken != nil {
		return j.broken
	}
	j.fill(current.recordMagic, record)
	if err := j.write(j.files[j.at], j.end); err != nil {
		j.broken = err
		return err
	}
	j.end += int64(len(j.buf))
	return nil
}

// Turn implements store.Journal.
func (j *Journal) Turn() { j.at, j.end = 1-j.at, block }

// fill makes buf what is to be written.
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
