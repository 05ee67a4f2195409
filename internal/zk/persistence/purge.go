package persistence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file limits the age and size of hquorum's history, and sets its files aside when the tree goes back to an
// earlier zxid.

// Purge deletes the oldest snapshot, and the logs that no other snapshot needs, as long as the files together
// exceed size bytes or are needed only for times older than age. Abandoned files go first. It always keeps the newest
// snapshot.
func Purge(dir string, age time.Duration, size int64) error {
	removeLeftovers(dir)
	var all []span
	for _, where := range append(Abandoned(dir), versionOf(dir)) {
		spans, err := spansIn(where)
		if err != nil {
			return err
		}
		all = append(all, spans...)
	}
	var whole int64
	for _, s := range all {
		whole += s.size
	}
	for oldest := time.Now().Add(-age); len(all) > 1 && (whole > size || all[0].endsBefore(oldest)); all = all[1:] {
		for _, path := range all[0].paths {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
		whole -= all[0].size
	}
	return nil
}

// removeLeftovers deletes the temporary files that a crash has left.
func removeLeftovers(dir string) {
	for _, where := range []string{dir, versionOf(dir)} {
		entries, _ := os.ReadDir(where) // Purge reports a directory that cannot be read
		for _, e := range entries {
			path := filepath.Join(where, e.Name())
			if strings.HasSuffix(path, ".part") && time.Since(modTime(path)) > time.Hour {
				_ = os.Remove(path)
			}
		}
	}
}

// span is a snapshot with the logs that no later snapshot needs.
type span struct {
	paths   []string
	size    int64
	written time.Time        // when its files were last written
	next    func() time.Time // when the next span in its directory begins; nil if there is none
}

// endsBefore reports whether the span covers only times before t. That is so if its last write or the start of the next
// span precedes t. The two differ if the server was down in between.
func (s span) endsBefore(t time.Time) bool {
	return s.written.Before(t) || s.next != nil && s.next().Before(t)
}

// spansIn returns the spans of a directory, oldest first. The last one includes the directory itself.
func spansIn(where string) (all []span, err error) {
	snapshots, err := list(where, snapshotPrefix)
	logs, failed := list(where, logPrefix)
	for ; len(snapshots) > 1; snapshots = snapshots[1:] {
		files, next := []file{snapshots[0]}, snapshots[1]
		later := logs
		// The oldest log belongs to this span if it ends before the next snapshot, and does not begin at that snapshot.
		for len(logs) > 1 && logs[1].zxid <= next.zxid+1 && logs[0].zxid < next.zxid {
			files, logs = append(files, logs[0]), logs[1:]
		}
		s := spanOf(files)
		s.next = func() time.Time { return startTime(later, next) }
		all = append(all, s)
	}
	last := spanOf(slices.Concat(snapshots, logs))
	last.paths = []string{where}
	return append(all, last), errors.Join(err, failed)
}

func spanOf(files []file) (s span) {
	for _, f := range files {
		info, err := os.Stat(f.path)
		if err != nil { // somebody has deleted it
			continue
		}
		s.paths, s.size = append(s.paths, f.path), s.size+info.Size()
		if info.ModTime().After(s.written) {
			s.written = info.ModTime()
		}
	}
	return s
}

// abandonedPrefix begins the name of a version-2 directory that was set aside. A serial number follows, formatted like
// a zxid.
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
	if highestZxid(dir) <= zxid {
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

// highestZxid returns the highest zxid in the files of dir, as far as they can be read.
func highestZxid(dir string) (highest znode.Zxid) {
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
