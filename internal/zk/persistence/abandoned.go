package persistence

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/shim/znode"
)

// abandonedPrefix begins the name of a former version-2. A serial number follows, in the form of a zxid.
const abandonedPrefix = "abandoned."

// Abandoned returns the directories that AbandonAfter has made in dir, oldest first. Open can read each of them.
func Abandoned(dir string) (paths []string) {
	all, _ := list(dir, abandonedPrefix) // Open reports a directory that cannot be read
	for _, f := range all {
		paths = append(paths, f.path)
	}
	return paths
}

// AbandonAfter moves all snapshots and logs to a new directory if they go beyond zxid. Files are ordered by zxid, so
// those of a tree that has gone back cannot share a directory with the earlier ones.
func AbandonAfter(dir string, zxid znode.Zxid) error {
	if reach(dir) <= zxid {
		return nil
	}
	earlier, err := list(dir, abandonedPrefix)
	if err != nil {
		return err
	}
	number := int64(1)
	if len(earlier) > 0 {
		number += int64(earlier[len(earlier)-1].zxid)
	}
	err = os.Rename(versionOf(dir), filepath.Join(dir, fmt.Sprintf("%s%x", abandonedPrefix, number)))
	if err != nil {
		return err
	}
	return disk.SyncDir(dir)
}

// reach returns the highest zxid in the files of dir, as far as they can be read.
func reach(dir string) (highest znode.Zxid) {
	a := &Archive{}
	if a.listDir(dir) != nil {
		return 0
	}
	if last, _ := a.Last(); last != nil {
		highest = last.Zxid
	}
	for _, f := range append(a.snapshots, a.logs...) {
		highest = max(highest, f.zxid)
	}
	return highest
}
