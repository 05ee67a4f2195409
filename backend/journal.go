package backend

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/internal/disk"
	"github.com/hquorum/hquorum/internal/shim/journal"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// NoJournal, as EmbeddedConfig.Journal, has every write wait for etcd.
const NoJournal = "off"

// journals reports whether the etcd is one whose server may have a journal.
func (c EmbeddedConfig) journals() bool { return c.Member.alone() && c.Journal != NoJournal }

// Journal returns what answers the writes of a Server before its store has them, where that is below prefix. It is nil
// where a write has to wait for etcd: in one that others write to as well, and with NoJournal. One Server may use it.
func (b *Backend) Journal(prefix string) store.Journal {
	if b.journal == nil {
		return nil
	}
	return b.journal(prefix)
}

// journalLink is where the journal is in a data directory: itself, or a link to EmbeddedConfig.Journal.
const journalLink = "journal"

// recoverJournal brings etcd what a server that was killed had in its journal. Where that cannot be had, whoever reads
// the tree is told (record.ErrJournal).
func (b *Backend) recoverJournal(ctx context.Context, c EmbeddedConfig) error {
	files, err := openJournal(filepath.Join(c.Dir, journalLink), os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	prefix := ""
	if err == nil {
		defer files.close()
		prefix, err = journal.PrefixOf(files.all())
	}
	if err != nil || prefix == "" {
		if err != nil {
			c.Log.Error().Err(err).Msg("the journal cannot be read")
		}
		return nil
	}
	st, err := etcd.New(b.Conn, etcd.Options{Prefix: prefix, ID: journalLink})
	if err != nil {
		return err
	}
	defer st.Close()
	n, err := journal.Recover(ctx, files.all(), st)
	if errors.Is(err, journal.ErrDamaged) || errors.Is(err, record.ErrJournal) {
		c.Log.Error().Err(err).Str("journal", files[0].Name()).Msg("the journal cannot be used")
		return nil
	}
	if errors.Is(err, record.ErrDamaged) { // whoever loads the tree finds it too, and says what to do
		return nil
	}
	if n > 0 {
		c.Log.Info().Int("writes", n).Msg("etcd has got the last writes from the journal")
	}
	return err
}

// newJournal returns the journal for the keys below prefix.
func (b *Backend) newJournal(c EmbeddedConfig, prefix string) store.Journal {
	return journal.New(func() ([2]journal.File, error) {
		files, err := makeJournal(c)
		if err != nil {
			return [2]journal.File{}, err
		}
		for _, f := range files {
			f.crashes = b.crashes
		}
		b.beforeClose(files.close)
		return files.all(), nil
	}, prefix)
}

// makeJournal opens the files for writing, at the place that c names.
func makeJournal(c EmbeddedConfig) (journalFiles, error) {
	dir := filepath.Join(c.Dir, journalLink)
	if err := placeJournal(dir, c.Journal); err != nil {
		return journalFiles{}, err
	}
	files, err := openJournal(dir, os.O_CREATE|os.O_RDWR)
	if err != nil {
		return files, err
	}
	for _, f := range files {
		if err := errors.Join(f.lock(), f.fill()); err != nil {
			files.close()
			return files, err
		}
	}
	return files, errors.Join(disk.SyncDir(dir), disk.SyncDir(c.Dir))
}

// placeJournal makes dir the directory of a journal, or a link to one of its own below place, if that is not empty. etcd
// has what was there before.
func placeJournal(dir, place string) error {
	was, err := os.Readlink(dir)
	linked := err == nil
	if place != "" {
		if place, err = filepath.Abs(place); err != nil {
			return err
		}
	}
	if linked && place != "" && filepath.Dir(was) == place {
		return os.MkdirAll(was, 0o700)
	}
	if linked || place != "" {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	if place == "" {
		return os.MkdirAll(dir, 0o700)
	}
	if err := os.MkdirAll(place, 0o700); err != nil {
		return err
	}
	own, err := os.MkdirTemp(place, "hquorum-journal-*")
	if err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(place), os.Symlink(own, dir))
}

// journalFiles are the two of a journal.
type journalFiles [2]*journalFile

func openJournal(dir string, flags int) (files journalFiles, err error) {
	open := os.OpenFile
	if flags != os.O_RDONLY {
		open = openDirect
	}
	for i := range files {
		f, err := open(filepath.Join(dir, strconv.Itoa(i)), flags, 0o600)
		if err != nil {
			files.close()
			return files, err
		}
		files[i] = &journalFile{File: f}
	}
	return files, nil
}

// openDirect opens a file whose writes are on disk when they return. Where the disk allows it, they go past the system's
// cache, which takes less time.
func openDirect(name string, flags int, mode fs.FileMode) (*os.File, error) {
	f, err := directio.OpenFile(name, flags|syscall.O_DSYNC, mode)
	if errors.Is(err, syscall.EINVAL) {
		return os.OpenFile(name, flags|syscall.O_DSYNC, mode)
	}
	return f, err
}

func (f journalFiles) all() [2]journal.File { return [2]journal.File{f[0], f[1]} }

func (f journalFiles) close() {
	for _, file := range f {
		if file != nil {
			_ = file.Close()
		}
	}
}

// journalFile is one of them. If it cannot be written, that is the end of the etcd: nothing can be answered any more.
type journalFile struct {
	*os.File
	crashes *crashes
}

// WriteAt implements journal.File.
func (f *journalFile) WriteAt(b []byte, at int64) (int, error) {
	n, err := f.File.WriteAt(b, at)
	return n, f.report(err)
}

// Sync implements journal.File.
func (*journalFile) Sync() error { return nil } // see openDirect

func (f *journalFile) report(err error) error {
	if err != nil && f.crashes != nil {
		f.crashes.report(crash{err.Error()})
	}
	return err
}

// lock refuses a file that another server writes.
func (f *journalFile) lock() error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("%w: another server has its journal in %s", ErrInUse, filepath.Dir(f.Name()))
	}
	return err
}

// fill makes the file as long as it will be, so that a record does not change its length.
func (f *journalFile) fill() error {
	info, err := f.Stat()
	if err != nil || info.Size() >= journal.Size {
		return err
	}
	zeros := directio.AlignedBlock(1 << 20)
	for at := int64(0); at < journal.Size; at += int64(len(zeros)) {
		if _, err := f.File.WriteAt(zeros, at); err != nil {
			return err
		}
	}
	return f.File.Sync()
}
