package persistence

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// Purge deletes the oldest snapshots, and the logs that only they need.
func TestPurge(t *testing.T) {
	const all = "log.10 log.18 log.20 log.30 log.40 snapshot.10 snapshot.20 snapshot.30 snapshot.40"
	for _, c := range []struct {
		age  time.Duration
		size int64
		want string
	}{
		{24 * time.Hour, 900, all},
		{24 * time.Hour, 899, "log.20 log.30 log.40 snapshot.20 snapshot.30 snapshot.40"},
		{24 * time.Hour, 400, "log.30 log.40 snapshot.30 snapshot.40"},
		{24 * time.Hour, 0, "log.40 snapshot.40"},
		{150 * time.Minute, 900, "log.20 log.30 log.40 snapshot.20 snapshot.30 snapshot.40"},
		{time.Minute, 900, "log.40 snapshot.40"},
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(all) { // each has 100 bytes, and those of 0x40 are an hour old
			path := filepath.Join(dir, versionDir, name)
			write(t, path, make([]byte, 100))
			made := time.Now().Add(-time.Duration('5'-name[len(name)-2]) * time.Hour)
			if strings.HasPrefix(name, logPrefix) { // it was written until the next snapshot
				made = made.Add(time.Hour)
			}
			if err := os.Chtimes(path, made, made); err != nil {
				t.Fatal(err)
			}
		}
		if err := Purge(dir, c.age, c.size); err != nil {
			t.Fatal(err)
		}
		got, _ := filepath.Glob(filepath.Join(dir, versionDir, "*"))
		for i := range got {
			got[i] = filepath.Base(got[i])
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%v, %d bytes: got %v; want %s", c.age, c.size, got, c.want)
		}
	}
}

// A snapshot keeps its log, even if that has a single transaction.
func TestPurgeKeepsShortLog(t *testing.T) {
	dir := t.TempDir()
	for name := range strings.FieldsSeq("log.10 log.20 log.21 snapshot.10 snapshot.20 snapshot.21") {
		write(t, filepath.Join(dir, versionDir, name), make([]byte, 100))
	}
	if err := Purge(dir, time.Hour, 400); err != nil {
		t.Fatal(err)
	}
	if got, _ := filepath.Glob(filepath.Join(dir, versionDir, "*.2?")); len(got) != 4 {
		t.Errorf("Purge has left %q; want two snapshots with their logs", got)
	}
}
