package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// versionDir is the subdirectory of a data directory that holds the files.
const versionDir = "version-2"

// The prefixes of the names of snapshots and logs.
const (
	snapshotPrefix = "snapshot."
	logPrefix      = "log."
)

// file is a snapshot or a log. The zxid is a snapshot's last transaction, or a log's first.
type file struct {
	path string
	zxid znode.Zxid
	// snapshotTime is set if a snapshot serves as a log, and is the time when it was written. Such a log has a single
	// transaction, which changes nothing.
	snapshotTime time.Time
}

// ErrNoData means that a directory holds no ZooKeeper data.
var ErrNoData = errors.New("there is no ZooKeeper data")

// openFiles finds the snapshots and logs.
func openFiles(dir string, o Options) (*Archive, error) {
	a := &Archive{o: o}
	info, err := os.Stat(dir)
	if err == nil && info.Mode().IsRegular() {
		err = a.useSnapshot(dir)
	} else if err == nil {
		err = a.listDir(dir)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w: run this as the user of the ZooKeeper, or as root", err)
	case err != nil:
		return nil, err
	case len(a.logs) == 0 && len(a.snapshots) == 0:
		return nil, fmt.Errorf("%w in %s: neither snapshots nor logs", ErrNoData, dir)
	case len(a.logs) == 0 && !a.noOtherLogs && o.Missing == nil:
		return nil, fmt.Errorf("%w in %s", ErrNoLogs, cmp.Or(o.Logs, dir))
	}
	return a, nil
}

// listDir finds the snapshots and logs of a data directory.
func (a *Archive) listDir(dir string) error {
	where, err := filesDir(dir)
	if err != nil {
		return err
	}
	if a.snapshots, err = list(where, snapshotPrefix); err != nil {
		return err
	}
	logDir := where
	if a.o.Logs != "" {
		if logDir, err = filesDir(a.o.Logs); err != nil {
			return err
		}
		a.noOtherLogs = sameFile(where, logDir)
	}
	a.logs, err = list(logDir, logPrefix)
	return err
}

// useSnapshot makes the file at path the archive's only snapshot, whatever its name is.
func (a *Archive) useSnapshot(path string) error {
	zxid, _ := zxidOf(filepath.Base(path), snapshotPrefix)
	a.snapshots, a.noOtherLogs = []file{{path: path, zxid: zxid}}, a.o.Logs == ""
	if a.noOtherLogs {
		return nil
	}
	where, err := filesDir(a.o.Logs)
	if err == nil {
		a.logs, err = list(where, logPrefix)
	}
	return err
}

func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, err2 := os.Stat(b)
	return err == nil && err2 == nil && os.SameFile(one, other)
}

// modTime returns when a file was last written, or the current time if that is unknown.
func modTime(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil {
		return time.Now()
	}
	return info.ModTime()
}

// filesDir returns the directory that holds the files: version-2 in dir, or dir itself, as in some backups.
func filesDir(dir string) (string, error) {
	if _, err := os.Stat(dir); err != nil {
		return "", err
	}
	if filepath.Base(filepath.Clean(dir)) == versionDir {
		return dir, nil
	}
	below := filepath.Join(dir, versionDir)
	info, err := os.Stat(below)
	if err == nil && info.IsDir() {
		return below, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for _, kind := range []string{snapshotPrefix, logPrefix} {
		if found, err := list(dir, kind); err != nil || len(found) > 0 {
			return dir, err
		}
	}
	return "", fmt.Errorf("%w in %s: it has no directory %s", ErrNoData, dir, versionDir)
}

// list returns the files in dir whose names have the prefix kind, sorted by zxid.
func list(dir, kind string) ([]file, error) {
	in, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) { // Write may not have created dir yet
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer in.Close()
	names, err := in.Readdirnames(0) // a history of a year has thousands, for which os.ReadDir is slow
	if err != nil {
		return nil, err
	}
	var files []file
	for _, name := range names {
		if zxid, ok := zxidOf(name, kind); ok {
			files = append(files, file{path: filepath.Join(dir, name), zxid: zxid})
		}
	}
	slices.SortFunc(files, func(a, b file) int {
		return cmp.Or(cmp.Compare(a.zxid, b.zxid), cmp.Compare(a.path, b.path))
	})
	return files, nil
}

// zxidOf returns the zxid in a file's name, and whether the name consists of the prefix kind and a zxid.
func zxidOf(name, kind string) (znode.Zxid, bool) {
	digits, is := strings.CutPrefix(name, kind)
	if !is {
		return 0, false
	}
	digits, _, _ = strings.Cut(digits, ".") // drop the extension of a compressed file
	zxid, err := strconv.ParseUint(digits, 16, 64)
	return znode.Zxid(zxid), err == nil
}
