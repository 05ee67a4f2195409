package peer

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// SmallDisk is a separate in-memory file system that a test can fill. Its files must not be in use
// during NewSmallDisk or Close.
type SmallDisk struct{ dir, tempDir string }

// NewSmallDisk mounts a file system of size MiB at dir, and moves dir's files into it. It needs
// Linux and root, and returns errors.ErrUnsupported otherwise.
func NewSmallDisk(dir string, size int) (*SmallDisk, error) {
	d := &SmallDisk{dir: dir, tempDir: dir + ".beside"}
	if err := errors.Join(os.Rename(dir, d.tempDir), os.Mkdir(dir, 0o700)); err != nil {
		return nil, err
	}
	if err := run("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%dm", size), "tmpfs", dir); err != nil {
		return nil, errors.Join(errors.ErrUnsupported, err, os.Remove(dir), os.Rename(d.tempDir, dir))
	}
	if err := errors.Join(run("cp", "-a", d.tempDir+"/.", dir), os.RemoveAll(d.tempDir)); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Fill uses up all free space.
func (d *SmallDisk) Fill() error {
	file, err := os.OpenFile(d.filler(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	for room := make([]byte, 1<<20); err == nil; { // the last write is partial
		_, err = file.Write(room)
	}
	if errors.Is(err, syscall.ENOSPC) {
		return nil
	}
	return err
}

// Free releases the space that Fill used up.
func (d *SmallDisk) Free() error { return os.Remove(d.filler()) }

func (d *SmallDisk) filler() string { return filepath.Join(d.dir, "filler") }

// Close unmounts the file system and leaves its files in an ordinary directory at the same path.
func (d *SmallDisk) Close() error {
	if err := errors.Join(run("cp", "-a", d.dir, d.tempDir), run("umount", d.dir)); err != nil {
		return err
	}
	return errors.Join(os.Remove(d.dir), os.Rename(d.tempDir, d.dir))
}

func run(command ...string) error {
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, out)
	}
	return nil
}
