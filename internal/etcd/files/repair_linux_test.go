package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyForeignSparesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	wal := filepath.Join(dir, "member", "wal")
	foreign, own := filepath.Join(wal, "0.tmp"), filepath.Join(wal, "1.tmp")
	err := errors.Join(os.MkdirAll(wal, 0o700), os.WriteFile(foreign, nil, 0o400), os.WriteFile(own, nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	runtime.LockOSThread() // the thread ends with the test, without root's right to write any file
	header := &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	err = errors.Join(unix.Capset(header, &new([2]unix.CapUserData)[0]), removeUnwritableSpares(dir))
	_, foreignErr := os.Stat(foreign)
	_, ownErr := os.Stat(own)
	if err != nil || !errors.Is(foreignErr, fs.ErrNotExist) || ownErr != nil {
		t.Errorf("got %v, and for the two files %v and %v; want only the first to be gone", err, foreignErr, ownErr)
	}
}
