// Package journaltest has files for a journal that lose what files lose.
package journaltest

import (
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/shim/journal"
)

// Disk has the files of a journal. The zero value has blank ones, and writes at once.
type Disk struct {
	// Latency, if set, is how long a Sync takes, and Fail why writing fails. Both are asked each time.
	Latency func() time.Duration
	Fail    func() error
	// FailRead, if set, is asked before each read why that fails.
	FailRead func(file int, at int64, length int) error

	mu    sync.Mutex
	files [2][]byte // what is not stored here is blank
	short [2]int64  // how many bytes a file has less than journal.Size
	opens int       // files of earlier ones are out of use
	cache []write   // what was written since the last Sync, in order
}

type write struct {
	file   int
	at     int64
	before []byte // what was there
}

// ErrGone is the error of files that are out of use.
var ErrGone = errors.New("the file was closed")

// Open returns the files. Those that it has returned before can no longer be used.
func (d *Disk) Open() ([2]journal.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opens++
	return [2]journal.File{&file{d, 0, d.opens}, &file{d, 1, d.opens}}, nil
}

// sector is what a disk writes as a whole.
const sector = 512

// LosePower ends the use of all files. Of what was written and not synchronised, any sectors may be lost.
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

// blank is a block that was never written.
var blank = sync.OnceValue(func() []byte {
	b := make([]byte, block)
	journal.Blank(b)
	return b
})

// bytes returns a part of a file, to change it.
func (d *Disk) bytes(file int, at int64, length int) []byte {
	for len(d.files[file]) < int(at)+length {
		d.files[file] = append(d.files[file], blank()...)
	}
	return d.files[file][at:][:length]
}

// read is ReadAt of a file.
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

// locked calls do unless the file is out of use.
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
