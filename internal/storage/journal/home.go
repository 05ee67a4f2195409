package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"

	"github.com/ncw/directio"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// This file keeps a single server's journal in two files on disk, in its data directory or on a disk of their own. A
// write that has returned is on the disk. A start leaves damaged files as they are until a new journal begins.

// Link is the name of the journal in the data directory. It is a directory, or a symbolic link into Home.Place.
const Link = "journal"

// Dir returns the directory that holds the journal of the data directory dataDir.
func Dir(dataDir string) string { return realPath(filepath.Join(dataDir, Link)) }

// HomeStore is the store to which Home.Recover writes.
type HomeStore interface {
	Store
	io.Closer
}

// Home is the location of a server's journal. Only one goroutine at a time may use it.
type Home struct {
	DataDir string
	Place   string // a directory for the journal outside of DataDir, or ""
	// Crashed is called when a write fails.
	Crashed func(fault.Crash)
	Log     zerolog.Logger

	damaged bool // the files must be blanked before they are used
	opened  []journalFiles
}

// Recover writes to the store the records that a killed server left in its journal. open returns the store at a prefix.
// Call it once, before Open.
func (h *Home) Recover(ctx context.Context, open func(prefix string) (HomeStore, error)) (err error) {
	h.damaged, err = h.recover(ctx, open)
	return err
}

// Close closes the files of the journals that Open has returned.
func (h *Home) Close() {
	for _, files := range h.opened {
		files.close()
	}
}

// recover reports whether the journal is missing or unusable. If etcd needed its records, loading the tree then fails
// with record.ErrJournal.
func (h *Home) recover(ctx context.Context, open func(string) (HomeStore, error)) (damaged bool, err error) {
	dir := filepath.Join(h.DataDir, Link)
	files, err := openJournal(dir, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	prefix := ""
	if err == nil {
		defer files.close()
		prefix, err = PrefixOf(files.all())
	}
	if err != nil || prefix == "" {
		if err != nil {
			h.Log.Error().Err(err).Str("journal", realPath(dir)).Msg("the journal cannot be read")
		}
		return true, nil
	}
	st, err := open(prefix)
	if err != nil {
		return false, err
	}
	defer st.Close()
	n, err := Recover(ctx, files.all(), st)
	if errors.Is(err, ErrDamaged) || errors.Is(err, record.ErrJournal) {
		h.Log.Error().Err(err).Str("journal", realPath(dir)).Msg("the journal cannot be used")
		return true, nil
	}
	if errors.Is(err, record.ErrDamaged) { // loading the tree finds this, too, and gives advice
		return false, nil
	}
	if errors.Is(err, record.ErrCorrupt) {
		return false, fault.Crash{Reason: err.Error()}.Advise(h.DataDir)
	}
	if n > 0 {
		h.Log.Info().Int("writes", n).Msg("the last writes in the journal have reached etcd")
	}
	return false, err
}

// CheckHome returns the reason why Recover would fail to recover the last writes in a data directory, or nil. meta and
// head are the values of those keys in the store.
func CheckHome(dataDir string, meta, head []byte) error {
	if !InUse(meta) {
		return nil
	}
	files, err := openJournal(filepath.Join(dataDir, Link), os.O_RDONLY)
	if err == nil {
		err = Check(files.all(), meta, head)
		files.close()
	}
	switch {
	case errors.Is(err, record.ErrJournal):
		return fmt.Errorf("%w: %s: %w", fault.ErrDir, Dir(dataDir), err)
	case err != nil:
		return fmt.Errorf("%w: %s: %w; %w", fault.ErrDir, Dir(dataDir), err, record.ErrJournal)
	}
	return nil
}

// realPath returns the target of a symbolic link. It returns any other path unchanged.
func realPath(path string) string {
	if target, err := os.Readlink(path); err == nil {
		return target
	}
	return path
}

// Open returns the journal for the keys under prefix.
func (h *Home) Open(prefix string) store.Journal {
	return New(func() ([2]File, error) {
		files, err := h.makeFiles()
		if err != nil {
			return [2]File{}, disk.Explain(err)
		}
		for _, f := range files {
			f.crashed = h.Crashed
		}
		h.opened = append(h.opened, files)
		return files.all(), nil
	}, prefix)
}

// makeFiles opens the journal's files for writing.
func (h *Home) makeFiles() (journalFiles, error) {
	dir := filepath.Join(h.DataDir, Link)
	if err := placeJournal(dir, h.Place); err != nil {
		return journalFiles{}, err
	}
	files, err := openJournal(realPath(dir), os.O_CREATE|os.O_RDWR|syscall.O_DSYNC)
	if err != nil {
		return files, err
	}
	if err := files.prepare(h.damaged); err != nil {
		files.close()
		return files, err
	}
	return files, errors.Join(disk.SyncDir(dir), disk.SyncDir(h.DataDir))
}

// placeJournal creates the journal's directory dir. If place is not empty, dir becomes a link to a private
// subdirectory of place. An old journal may be deleted, because etcd has all its records.
func placeJournal(dir, place string) error {
	was, err := os.Readlink(dir)
	linked := err == nil
	if place != "" {
		if place, err = filepath.Abs(place); err != nil {
			return err
		}
	}
	if linked && place != "" && filepath.Dir(was) == place {
		return disk.MakeDir(was)
	}
	if linked || place != "" {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	if place == "" {
		return os.MkdirAll(dir, 0o700)
	}
	if err := disk.MakeDir(place); err != nil {
		return err
	}
	own, err := os.MkdirTemp(place, "hquorum-journal-*")
	if err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(place), os.Symlink(own, dir))
}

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
			return errors.Join(err, f[0].Truncate(0), f[1].Truncate(0)) // etcd needs the space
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

// WriteAt implements File.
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

// Sync implements File. O_DSYNC has done the work, except on macOS. There a write stays in the disk's cache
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
