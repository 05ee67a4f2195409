package journal

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// TestJournalDiskIsNamed checks that the advice after a failed journal write names the journal's disk.
func TestJournalDiskIsNamed(t *testing.T) {
	c := &Home{DataDir: t.TempDir(), Place: t.TempDir()}
	files, err := c.makeFiles()
	if err != nil {
		t.Fatal(err)
	}
	defer files.close()
	for _, cause := range []error{syscall.EIO, syscall.ENOSPC, syscall.EROFS} {
		var got string
		files[0].crashed = func(crash fault.Crash) { got = crash.Advise(c.DataDir).Error() }
		_ = files[0].report(cause) // it returns cause
		if !strings.Contains(got, c.Place) || strings.Contains(got, c.DataDir) {
			t.Errorf("got %q; want it to name %s, and not %s", got, c.Place, c.DataDir)
		}
	}
}

// TestDirectWriteRefused covers a disk with large sectors, which refuses a direct write of one block. Other disks
// refuse a single byte in the same way.
func TestDirectWriteRefused(t *testing.T) {
	files, err := (&Home{DataDir: t.TempDir()}).makeFiles()
	if err != nil {
		t.Fatal(err)
	}
	defer files.close()
	_, err = files[0].WriteAt([]byte("x"), 1)
	text, unread := os.ReadFile(files[0].Name())
	if err = errors.Join(err, unread); err != nil || text[1] != 'x' {
		t.Errorf("got %v; want the byte to be written", err)
	}
}
