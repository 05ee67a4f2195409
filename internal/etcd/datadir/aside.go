package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/journal"
)

// This file moves data that cannot be used out of the way, and deletes data that was never used.

// derivedFiles names the files that a server derives from etcd's data in its data directory.
var derivedFiles = []string{"ZXID", journal.Link, "history"}

// Discard deletes data that is NeverElected or Unused (see Summary). It removes etcd's files last and atomically, so a
// crash leaves all of them or none.
func Discard(dataDir string) error {
	trash := filepath.Join(dataDir, "discarded")
	for _, name := range append([]string{"discarded"}, derivedFiles...) {
		if err := os.RemoveAll(filepath.Join(dataDir, name)); err != nil {
			return fault.Dir(dataDir, err)
		}
	}
	if err := moveEtcd(dataDir, trash); err != nil {
		return err
	}
	return os.RemoveAll(trash)
}

// moveEtcd moves etcd's directory away, and leaves an empty one.
func moveEtcd(dataDir, to string) error {
	dir := filepath.Join(dataDir, "etcd")
	if err := os.Rename(dir, to); err != nil {
		return fault.Dir(dataDir, err)
	}
	return Writable(dir) // also syncs dataDir
}

// maxDamagedDirs limits how often a member replaces itself before an operator must check its disk.
const maxDamagedDirs = 3

// TooManyReplacements returns the reason why a damaged member should not trust its disk with another copy, or "".
func (d Dir) TooManyReplacements() string {
	if n := len(DamagedDirs(d.Path)); n >= maxDamagedDirs {
		return fmt.Sprintf("this member has replaced itself %d times before: replace the disk of %s, or move the "+
			"directories damaged-* out of it", n, d.Path)
	}
	return ""
}

// DamagedDirs returns the names of the directories that SetAside has made.
func DamagedDirs(dataDir string) []string {
	found, _ := fs.Glob(os.DirFS(dataDir), "damaged-*") // the pattern is valid
	return found
}

// SetAside moves damaged data to a new directory, and returns that directory's path.
func SetAside(dataDir string) (string, error) {
	aside := AsidePath(dataDir)
	return aside, moveEtcd(dataDir, aside)
}

// AsidePath returns a new path for damaged data.
func AsidePath(dataDir string) string {
	return filepath.Join(dataDir, "damaged-"+time.Now().UTC().Format("20060102T150405.000Z"))
}

// PutBackAdvice returns instructions on how to continue from the data that SetAside has moved to aside.
func (d Dir) PutBackAdvice(aside string) string {
	etcd := textfmt.ShellQuote(d.Etcd())
	return fmt.Sprintf("if the other members are lost, stop all members, and put it back with `mv %s %s.$(date +%%s) "+
		"&& mv %s %s && hquorum member survive --data-dir %s`", etcd, etcd, textfmt.ShellQuote(aside), etcd,
		textfmt.ShellQuote(d.Path))
}

// MoveDerivedIn moves the files that were derived from retired data into etcd's directory, so that SetAside takes them
// along. The journal, the history and the zxid of diverged data must never be used with the quorum's data.
func (d Dir) MoveDerivedIn() error {
	for _, name := range derivedFiles {
		err := os.Rename(filepath.Join(d.Path, name), filepath.Join(d.Etcd(), name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fault.Dir(d.Path, err)
		}
	}
	return nil
}

// MoveDerivedOut undoes MoveDerivedIn for data that was put back. Files that the member has derived from other data in
// the meantime are renamed.
func (d Dir) MoveDerivedOut() error {
	suffix := fmt.Sprint(".", time.Now().Unix())
	for _, name := range derivedFiles {
		gathered, place := filepath.Join(d.Etcd(), name), filepath.Join(d.Path, name)
		if _, err := os.Lstat(gathered); err != nil {
			continue
		}
		err := os.Rename(place, place+suffix)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			err = os.Rename(gathered, place)
		}
		if err != nil {
			return fault.Dir(d.Path, err)
		}
	}
	return nil
}
