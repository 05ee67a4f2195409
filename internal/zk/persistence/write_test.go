package persistence

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/datatree"
)

func TestWriteSetsOldFilesAside(t *testing.T) {
	dir, logDir, tree := snapshotDir(t, 3), t.TempDir(), datatree.New()
	writeLog(t, logDir, 5, 10)
	tree.Zxid = 0x20
	if err := errors.Join(Write(dir, logDir, tree), Write(dir, logDir, tree)); err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string]int{
		dir + "/version-2/snapshot.*": 1, dir + "/version-2.before-20/snapshot.3": 1,
		logDir + "/version-2/*": 0, logDir + "/version-2.before-20/log.*": 1,
	} {
		if got, _ := filepath.Glob(pattern); len(got) != want {
			t.Errorf("%s matches %q; want %d files", pattern, got, want)
		}
	}
}

func TestOnlyWriteUnblocksZooKeeper(t *testing.T) {
	dir, tree := t.TempDir(), datatree.New()
	write(t, versionOf(dir), nil)
	if err := Try(dir, "", tree); err != nil || !blocked(versionOf(dir)) {
		t.Errorf("Try = %v; want success, and version-2 to stay a file", err)
	}
	if err := Write(dir, "", tree); err != nil || blocked(versionOf(dir)) {
		t.Errorf("Write = %v; want success, and version-2 to be a directory", err)
	}
}

func TestWriteLeavesALogDirectory(t *testing.T) {
	empty, closed, elsewhere := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "none")
	write(t, versionOf(closed), nil)
	for logDir, want := range map[string]bool{empty: true, closed: true, elsewhere: false} {
		err := Write(t.TempDir(), logDir, datatree.New())
		_, missing := os.ReadDir(versionOf(logDir))
		if err != nil || (missing == nil) != want {
			t.Errorf("Write = %v, and reading its logs gives %v; want a directory: %v", err, missing, want)
		}
	}
}
