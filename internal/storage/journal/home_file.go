package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// journalFiles holds the two files of a journal.
type journalFiles [2]*journalFile

func openJournal(dir string, flags int) (files journalFiles, err error) {
	for i := range files {
		f, err := os.OpenFile(filepath.Join(dir, strconv.Itoa(i)), flags, 0o600)
		if err != nil {
			files.close()
			return files, err
		}
		files[i] = &journalFile{File: f}
	}
	return files, nil
}

// prepare makes the files ready for writing. etcd must already have all their records.
func (f journalFiles) prepare(damaged bool) error {
	for _, file := range f {
		if err := file.lock(); err != nil {
			return err
		}
	}
	for _, file := range f {
		file.direct, _ = directio.OpenFile(file.Name(), os.O_WRONLY|syscall.O_DSYNC, 0) // not every disk allows it
		if !damaged && Prepared(file) {
			continue
		}
		if err := file.fill(); err != nil {
			return errors.Join(err, f[0].Truncate(0), f[1].Truncate(0)) // etcd needs the room
		}
	}
	return nil
}

func (f journalFiles) all() [2]File { return [2]File{f[0], f[1]} }

func (f journalFiles) close() {
	for _, file := range f {
		if file != nil {
			_, _ = file.Close(), file.direct.Close() // closing nil just returns an error
		}
	}
}

// journalFile is one file of a journal. A failed write counts as a crash of etcd, because the server can no longer
// answer writes.
type journalFile struct {
	*os.File // opened with O_DSYNC for writing
	// direct is the same file opened for direct I/O, which is faster. It is nil if the disk does not allow that.
	direct   *os.File
	buffered bool // the disk has refused a direct write
	crashed  func(fault.Crash)
}

// WriteAt implements journal.File.
func (f *journalFile) WriteAt(b []byte, at int64) (int, error) {
	if f.direct != nil && !f.buffered {
		n, err := f.direct.WriteAt(b, at)
		if !errors.Is(err, syscall.EINVAL) {
			return n, f.report(err)
		}
		f.buffered = true // its sectors are larger than the journal's blocks
	}
	n, err := f.File.WriteAt(b, at)
	return n, f.report(err)
}

// Sync implements journal.File. O_DSYNC has done the work, except on macOS. There a write stays in the disk's cache
// until F_FULLFSYNC, which os.File.Sync calls.
func (f *journalFile) Sync() error {
	if runtime.GOOS != "darwin" {
		return nil
	}
	return f.report(f.File.Sync())
}

func (f *journalFile) report(err error) error {
	if err != nil && f.crashed != nil {
		f.crashed(fault.Crash{Reason: err.Error(), Journal: filepath.Dir(f.Name())})
	}
	return err
}

// lock locks the file. It returns ErrInUse if another server writes to it.
func (f *journalFile) lock() error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("%w: another server has its journal in %s", fault.ErrInUse, filepath.Dir(f.Name()))
	}
	return err
}

// fill blanks the file and extends it to its final size, so that writing a record never changes the size.
func (f *journalFile) fill() error {
	blank := directio.AlignedBlock(1 << 20)
	Blank(blank)
	for at := int64(0); at < Size; at += int64(len(blank)) {
		if _, err := f.WriteAt(blank, at); err != nil {
			return err
		}
	}
	return f.File.Sync()
}
