package peer

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

func TestSmallDiskFillsUpAndKeepsItsFiles(t *testing.T) {
	suite.In(t, suite.Compat)
	dir := filepath.Join(t.TempDir(), "data")
	file := filepath.Join(dir, "sub", "file")
	put := func(bytes int) error { return os.WriteFile(file, make([]byte, bytes), 0o600) }
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), put(1)); err != nil {
		t.Fatal(err)
	}
	disk, err := NewSmallDisk(dir, 2)
	Need(t, err)
	if err := disk.Fill(); err != nil {
		t.Error(err)
	}
	if err := put(10_000); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("writing to a full disk: %v", err)
	}
	if err := disk.Free(); err != nil {
		t.Error(err)
	}
	if err := put(10_000); err != nil {
		t.Error(err)
	}
	if err := disk.Close(); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(file); err != nil || info.Size() != 10_000 {
		t.Errorf("%v, %v", info, err)
	}
	if err := put(3 << 20); err != nil {
		t.Errorf("it is a small disk still: %v", err)
	}
}
