package datadir

import (
	"errors"
	"os"
	"slices"
	"time"
)

// Purge deletes the oldest snapshot, and the logs that no other snapshot needs, as long as the files together
// exceed size bytes or are needed only for times older than age. Abandoned files go first. It always keeps the newest
// snapshot.
func Purge(dir string, age time.Duration, size int64) error {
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
	for ; len(all) > 1 && (whole > size || time.Since(all[0].until) > age); all = all[1:] {
		for _, path := range all[0].paths {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
		whole -= all[0].size
	}
	return nil
}

// span is a snapshot with the logs that no later snapshot needs.
type span struct {
	paths []string
	size  int64
	until time.Time
}

// spansIn returns the spans of a directory, oldest first. The last one includes the directory itself.
func spansIn(where string) (all []span, err error) {
	snapshots, err := list(where, snapshotPrefix)
	logs, failed := list(where, logPrefix)
	for ; len(snapshots) > 1; snapshots = snapshots[1:] {
		files, next := []file{snapshots[0]}, snapshots[1]
		for len(logs) > 1 && logs[1].zxid <= next.zxid+1 { // the oldest log ends before the next snapshot
			files, logs = append(files, logs[0]), logs[1:]
		}
		s := spanOf(files)
		s.until = modTime(next.path)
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
		if info.ModTime().After(s.until) {
			s.until = info.ModTime()
		}
	}
	return s
}
