// Package disk creates files and directories atomically and durably. After a power failure they exist either
// completely or not at all.
package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SyncDir syncs the names in a directory to disk.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// File is a temporary file that atomically replaces its target when Keep is called.
type File struct {
	*os.File
	name string
}

// Create creates a temporary file next to name, readable only by its owner. The caller must call Discard when
// it is done, even after Keep.
func Create(name string) (*File, error) {
	f, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*.part")
	if err != nil {
		return nil, err
	}
	return &File{f, name}, nil
}

// Keep syncs and closes the file, renames it to its target, and syncs the directory.
func (f *File) Keep() error {
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), f.name); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(f.name))
}

// Discard deletes the file, unless it was kept.
func (f *File) Discard() {
	_ = f.Close()
	_ = os.Remove(f.Name())
}

// Replace writes a file atomically. If the write fails, an existing file stays as it was.
func Replace(name string, text []byte) error {
	f, err := Create(name)
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := f.Write(text); err != nil {
		return err
	}
	return f.Keep()
}

// MakeDir creates a directory and its missing parents, accessible only to their owner, and syncs their names to disk.
func MakeDir(dir string) error {
	above := filepath.Dir(filepath.Clean(dir))
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || above == dir {
		return os.MkdirAll(dir, 0o700) // reports the problem, if there is one
	}
	if err := MakeDir(above); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := SyncDir(above); !errors.Is(err, fs.ErrPermission) { // a directory may be writable but not readable
		return err
	}
	return nil
}

// InMemory reports whether dir is, or would be created, on a Linux file system that a reboot empties.
func InMemory(dir string) bool {
	const tmpfs, ramfs = 0x01021994, 0x858458f6
	var stat syscall.Statfs_t
	err := syscall.Statfs(dir, &stat)
	if above := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && above != dir {
		return InMemory(above)
	}
	kind := uint32(stat.Type) // its type differs between systems
	return err == nil && (kind == tmpfs || kind == ramfs)
}

// Explain adds the likely remedy to err if it is caused by a read-only file system.
func Explain(err error) error {
	if errors.Is(err, syscall.EROFS) {
		const advice = "mount it read-write, or under systemd add it to ReadWritePaths= (systemctl edit hquorum)"
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}
