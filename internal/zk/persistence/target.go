package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/shim/znode"
)

// Target describes the directories that Write is about to change.
type Target struct {
	// Member has absolute paths, without version-2.
	Member
	// Used means that Dir has snapshots or logs, and Logged that it has logs. Files that were set aside count, too.
	Used, Logged bool
}

// Inspect describes the arguments of Write. What it cannot read counts as missing.
func Inspect(dir, logDir string) (t Target, err error) {
	if t.Dir, err = filepath.Abs(filepath.Dir(versionOf(dir))); err == nil && logDir != "" {
		t.Logs, err = filepath.Abs(filepath.Dir(versionOf(logDir)))
	}
	has := func(kind string) bool {
		return slices.ContainsFunc([]string{"*/", "*/*/"}, func(below string) bool {
			found, _ := fs.Glob(os.DirFS(t.Dir), versionDir+below+kind+"*") // the pattern is valid
			return len(found) > 0
		})
	}
	id, _ := os.ReadFile(filepath.Join(t.Dir, "myid"))
	t.ID, t.Logged = strings.TrimSpace(string(id)), has(logPrefix)
	t.Used = t.Logged || has(snapshotPrefix)
	return t, err
}

// versionOf returns version-2 in dir, unless dir names it already.
func versionOf(dir string) string {
	if filepath.Base(filepath.Clean(dir)) == versionDir {
		return filepath.Clean(dir)
	}
	return filepath.Join(dir, versionDir)
}

// places returns the directories in which a ZooKeeper looks for snapshots and logs.
func places(dir, logDir string) []string {
	all := []string{versionOf(dir)}
	if logDir != "" {
		all = append(all, versionOf(logDir))
	}
	return all
}

// blocked reports whether an empty file stands in place of version-2, which keeps a ZooKeeper from starting.
func blocked(where string) bool {
	info, err := os.Stat(where)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0
}

// setAside moves all logs, and the snapshots before zxid, out of ZooKeeper's sight. A leader may otherwise send a
// follower the difference from an old log, in place of the snapshot.
func setAside(where string, zxid znode.Zxid) error {
	snapshots, err := list(where, snapshotPrefix)
	logs, failed := list(where, logPrefix)
	old := slices.Concat(logs, slices.DeleteFunc(snapshots, func(f file) bool { return f.zxid == zxid }))
	if err := cmp.Or(err, failed); err != nil || len(old) == 0 {
		return err
	}
	name := fmt.Sprintf("%s.before-%x", versionDir, uint64(zxid))
	err = moveAll(old, filepath.Join(filepath.Dir(where), name))
	if errors.Is(err, syscall.EXDEV) || errors.Is(err, fs.ErrPermission) { // version-2 may be a disk of its own
		err = moveAll(old, filepath.Join(where, name))
	}
	return cmp.Or(err, disk.SyncDir(where))
}

func moveAll(files []file, to string) error {
	if err := makeDir(to); err != nil {
		return err
	}
	for _, f := range files {
		if err := os.Rename(f.path, filepath.Join(to, filepath.Base(f.path))); err != nil {
			return err
		}
	}
	return disk.SyncDir(to)
}
