package datadir

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// What root makes in the directory of another user, as by a restore, that user's server
// has to open afterwards.
func TestRootLeavesItToTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		suite.Lacks(t, "root")
	}
	const nobody = 65534
	dir := t.TempDir()
	if err := os.Chown(dir, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	release, err := Lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	made := filepath.Join(dir, "etcd", "member")
	if err := os.MkdirAll(made, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := release(); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{filepath.Join(dir, "LOCK"), filepath.Dir(made), made} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if uid := info.Sys().(*syscall.Stat_t).Uid; uid != nobody {
			t.Errorf("%s belongs to %d, not to the owner of the directory", path, uid)
		}
	}
}
