// Package journaltest provides in-memory journal files that can fail and lose data as real files do.
package journaltest

import (
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
)

// Disk holds the files of a journal. The zero value has blank files and no latency.
type Disk struct {
	// Latency, if set, returns how long a Sync takes. Fail, if set, returns the error for a write, or nil. Both are
	// called each time.
	Latency func() time.Duration
	Fail    func() error
	// FailRead, if set, is called before each read, and returns the error for that read, or nil.
	FailRead func(file int, at int64, length int) error

	mu    sync.Mutex
	files [2][]byte // anything beyond the end of a slice is blank
	short [2]int64  // how many bytes shorter than journal.Size each file is
	opens int       // the current generation; files of earlier generations are closed
	cache []write   // the writes since the last Sync, in order
}

type write struct {
	file   int
	at     int64
	before []byte // the overwritten bytes
}

// ErrGone means that a file was closed by a later Open or by LosePower.
var ErrGone = errors.New("the file was closed")

// Open returns the files, and closes those that it returned before.
func (d *Disk) Open() ([2]journal.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opens++
	return [2]journal.File{&file{d, 0, d.opens}, &file{d, 1, d.opens}}, nil
}

// sector is the number of bytes that a disk writes atomically.
const sector = 512

// LosePower closes all files. Each sector that was written since the last Sync is lost or kept at random.
func (d *Disk) LosePower(rng *rand.Rand) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opens++
	for _, w := range slices.Backward(d.cache) {
		for from := 0; from < len(w.before); from += sector {
			if rng.IntN(2) == 0 {
				copy(d.files[w.file][w.at+int64(from):], w.before[from:min(from+sector, len(w.before))])
			}
		}
	}
	d.cache = nil
}

// Damage writes zeros over a block.
func (d *Disk) Damage(file int, at int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.bytes(file, at, block))
}

// Flip inverts the bits of mask in a byte.
func (d *Disk) Flip(file int, at int64, mask byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bytes(file, at, 1)[0] ^= mask
}

// Truncate cuts a file short.
func (d *Disk) Truncate(file int, size int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.short[file] = journal.Size - size
}

const block = 4096

// blank returns the content of a block that was never written.
var blank = sync.OnceValue(func() []byte {
	b := make([]byte, block)
	journal.Blank(b)
	return b
})

// bytes returns a writable slice of a file.
func (d *Disk) bytes(file int, at int64, length int) []byte {
	for len(d.files[file]) < int(at)+length {
		d.files[file] = append(d.files[file], blank()...)
	}
	return d.files[file][at:][:length]
}

// read implements ReadAt for one of the files.
func (d *Disk) read(file int, b []byte, at int64) (n int, err error) {
	stored := d.files[file]
	size := max(journal.Size, int64(len(stored))) - d.short[file]
	if at+int64(len(b)) > size {
		b, err = b[:max(size-at, 0)], io.EOF
	}
	n = copy(b, stored[min(at, int64(len(stored))):])
	for n < len(b) {
		n += copy(b[n:], blank()[(at+int64(n))%block:])
	}
	return n, err
}

type file struct {
	disk   *Disk
	number int
	opened int
}

// locked calls do under the disk's lock, unless the file is closed.
func (f *file) locked(do func(d *Disk)) error {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.opened != f.disk.opens {
		return ErrGone
	}
	do(f.disk)
	return nil
}

// ReadAt implements journal.File.
func (f *file) ReadAt(b []byte, at int64) (n int, err error) {
	if f.disk.FailRead != nil {
		if err := f.disk.FailRead(f.number, at, len(b)); err != nil {
			return 0, err
		}
	}
	if gone := f.locked(func(d *Disk) { n, err = d.read(f.number, b, at) }); gone != nil {
		return 0, gone
	}
	return n, err
}

// WriteAt implements journal.File.
func (f *file) WriteAt(b []byte, at int64) (int, error) {
	if f.disk.Fail != nil {
		if err := f.disk.Fail(); err != nil {
			return 0, err
		}
	}
	err := f.locked(func(d *Disk) {
		there := d.bytes(f.number, at, len(b))
		d.cache = append(d.cache, write{f.number, at, slices.Clone(there)})
		copy(there, b)
	})
	return len(b), err
}

// Sync implements journal.File.
func (f *file) Sync() error {
	if f.disk.Latency != nil {
		time.Sleep(f.disk.Latency())
	}
	return f.locked(func(d *Disk) { d.cache = nil })
}
