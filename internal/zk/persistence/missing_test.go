package persistence

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// A transaction with a damaged length is never mistaken for the end of the log, whatever its position.
func TestDamagedLength(t *testing.T) {
	dir := snapshotDir(t, 9)
	name := filepath.Join(dir, versionDir, "log.a")
	writeLog(t, dir, 10, 14, make([]byte, 3*len(zeros))...)
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	at := logHeaderBytes
	for i := range 5 {
		length := whole[at+8 : at+12]
		right := binary.BigEndian.Uint32(length)
		for _, wrong := range []uint32{
			0, 1, right - 1, right + 1, 2*right + entryFramingBytes, 0x641559, 0x7fffffff, 0xffffffff, 0x80000000,
		} {
			binary.BigEndian.PutUint32(length, wrong)
			write(t, name, whole)
			if tree, err := Read(dir, Options{}); !errors.Is(err, datatree.ErrDamaged) {
				t.Errorf("transaction %d with the length %x: %+v, %v", i+1, wrong, tree, err)
			}
			left := znode.Zxid(0)
			tree, err := Read(dir, Options{Missing: func(error) { left++ }})
			if err != nil || left != 1 || tree.Zxid != znode.Zxid(9+i) {
				t.Errorf("what is left before transaction %d with the length %x: %+v, %v, %d reasons",
					i+1, wrong, tree, err, left)
			}
		}
		binary.BigEndian.PutUint32(length, right)
		at += entryFramingBytes + int(right)
	}
	write(t, name, whole)
	checkTree(t, dir, 14)
}

// A running ZooKeeper may complete a transaction right after a part of it was read.
func TestWrittenMeanwhile(t *testing.T) {
	dir := t.TempDir()
	writeLog(t, dir, 10, 12)
	l, err := openLog(file{path: filepath.Join(dir, versionDir, "log.a"), zxid: 10})
	if err != nil {
		t.Fatal(err)
	}
	defer l.in.Close()
	l.at = logHeaderBytes // as if the first entry had been incomplete
	if err := l.checkRest(); err != nil {
		t.Error(err)
	}
}

// Missing data is an error. With Options.Missing, Read returns what remains and reports the reasons.
func TestMissingDataIsAnErrorUnlessAllowed(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(t *testing.T, dir string)
		left znode.Zxid // 0 if nothing remains
		want error
	}{
		"the logs end before the newest snapshot": {func(t *testing.T, dir string) { writeLog(t, dir, 2, 5) }, 9,
			ErrNoLogs},
		"there are no logs": {func(*testing.T, string) {}, 9, ErrNoLogs},
		"a log between two": {func(t *testing.T, dir string) {
			writeLog(t, dir, 9, 11)
			writeLog(t, dir, 14, 16)
		}, 11, datatree.ErrDamaged},
		"a log between two epochs": {func(t *testing.T, dir string) {
			writeLog(t, dir, 9, 11)
			writeLog(t, dir, 1<<32+1, 1<<32+4) // each creates a znode below the root, which counts them
		}, 11, datatree.ErrDamaged},
		"the newest snapshot is damaged, and the logs end before it": {func(t *testing.T, dir string) {
			writeLog(t, dir, 1, 5)
			flip(t, filepath.Join(dir, versionDir, "snapshot.9"))
		}, 5, datatree.ErrDamaged},
		"the only snapshot, and the logs do not go back to the first transaction": {func(t *testing.T, dir string) {
			writeLog(t, dir, 1<<33+1, 1<<33+4)
			if err := os.Remove(filepath.Join(dir, versionDir, "snapshot.9")); err != nil {
				t.Fatal(err)
			}
		}, 0, ErrNoSnapshot},
	} {
		t.Run(name, func(t *testing.T) {
			dir := snapshotDir(t, 9)
			c.lose(t, dir)
			if tree, err := Read(dir, Options{}); !errors.Is(err, c.want) {
				t.Errorf("%+v, %v", tree, err)
			}
			reasons := 0
			tree, err := Read(dir, Options{Missing: func(err error) { t.Log(err); reasons++ }})
			switch {
			case c.left == 0 && errors.Is(err, c.want):
			case err != nil || tree.Zxid != c.left || reasons == 0:
				t.Errorf("what is left: %+v, %v, for %d reasons", tree, err, reasons)
			}
		})
	}
}

// A server writes a snapshot at the start of an epoch, before the epoch has a transaction.
func TestSnapshotOfANewEpoch(t *testing.T) {
	dir := snapshotDir(t, 9)
	writeLog(t, dir, 1, 9)
	files := filepath.Join(dir, versionDir)
	if err := os.Rename(filepath.Join(files, "snapshot.9"), filepath.Join(files, "snapshot.200000000")); err != nil {
		t.Fatal(err)
	}
	if tree, err := Read(dir, Options{}); err != nil || tree.Zxid != 2<<32 {
		t.Errorf("%+v, %v", tree, err)
	}
}

// An unused ZooKeeper has an empty snapshot, and a log without transactions.
func TestUnusedZooKeeperHasAnEmptyTree(t *testing.T) {
	dir := snapshotDir(t, 0)
	writeLog(t, dir, 1, 0)
	checkTree(t, dir, 0)
	if tree, err := Read(dir, Options{}); err != nil || tree.Zxid != 0 {
		t.Errorf("%+v, %v", tree, err)
	}
}

// The data after the tree depends on ZooKeeper's version and settings.
func TestEndsOfSnapshots(t *testing.T) {
	dir := snapshotDir(t, 9)
	name := filepath.Join(dir, versionDir, "snapshot.9")
	plain, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := Read(name, Options{})
	if err != nil {
		t.Fatal(err)
	}
	digest := jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, 9), digestVersion), int64(tree.Digest()))
	last := jute.AppendLong(nil, 9)
	for what, ends := range map[string][][]byte{
		"3.5": nil, "3.6": {digest}, "3.9": {digest, last}, "3.9 with digest.enabled=false": {last},
	} {
		b := plain
		for _, end := range ends {
			b = sealAgain(append(b[:len(b):len(b)], end...))
		}
		write(t, name, b)
		if tree, err := Read(name, Options{}); err != nil || tree.Zxid != 9 {
			t.Errorf("%s: %+v, %v", what, tree, err)
		}
		if len(ends) == 0 {
			continue
		}
		write(t, name, b[:len(b)-3])
		if _, err := Read(name, Options{}); !errors.Is(err, datatree.ErrDamaged) {
			t.Errorf("%s, and its end is missing: %v", what, err)
		}
		b[len(plain)+7]++
		write(t, name, b)
		if _, err := Read(name, Options{}); !errors.Is(err, datatree.ErrDamaged) {
			t.Errorf("%s, damaged: %v", what, err)
		}
	}
}

// A backup may have the files without version-2 around them, or a single snapshot under any name.
func TestBareFiles(t *testing.T) {
	dir := snapshotDir(t, 9)
	writeLog(t, dir, 9, 12)
	bare := filepath.Join(t.TempDir(), "backup")
	if err := os.Rename(filepath.Join(dir, versionDir), bare); err != nil {
		t.Fatal(err)
	}
	checkTree(t, bare, 12)
	for _, name := range []string{"snapshot.9", "monday.snap"} {
		path := filepath.Join(bare, name)
		if err := os.Rename(filepath.Join(bare, "snapshot.9"), path); err != nil {
			t.Fatal(err)
		}
		if tree, err := Read(path, Options{}); err != nil || tree.Zxid != 9 {
			t.Errorf("%s: %+v, %v", name, tree, err)
		}
	}
}

// An unreadable directory is not reported as empty.
func TestUnreadableDirectoryIsNotReportedAsEmpty(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink(versionDir, filepath.Join(dir, versionDir)); err != nil { // a loop
		t.Fatal(err)
	}
	if _, err := Read(dir, Options{}); err == nil || errors.Is(err, ErrNoData) {
		t.Errorf("a directory that cannot be opened: %v", err)
	}
	closed := snapshotDir(t, 3)
	if err := os.Chmod(closed, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(closed, 0o700) }) // so that it can be removed
	if os.Geteuid() == 0 {                            // root can read everything, so the test becomes nobody
		if err := syscall.Seteuid(65534); err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := syscall.Seteuid(0); err != nil {
				t.Fatal(err)
			}
		}()
	}
	if _, err := Read(closed, Options{}); !errors.Is(err, os.ErrPermission) {
		t.Errorf("a directory of somebody else: %v", err)
	}
}

// The zeros with which ZooKeeper pads its logs do not count as data.
func TestZerosAreNoData(t *testing.T) {
	dir := snapshotDir(t, 9)
	for first := znode.Zxid(10); first < 40; first += 10 {
		writeLog(t, dir, first, first+9, make([]byte, 8*len(zeros))...)
	}
	a, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := a.Within(0, 39, int64(4*len(zeros))); got != 0 {
		t.Errorf("within what three logs have: from %d on", got)
	}
}

// If there are several snapshots and no logs, the newest snapshot is the last known state.
func TestSnapshotsAlone(t *testing.T) {
	dir := snapshotDir(t, 9)
	newer := filepath.Join(snapshotDir(t, 12), versionDir, "snapshot.c")
	if err := os.Rename(newer, filepath.Join(dir, versionDir, "snapshot.c")); err != nil {
		t.Fatal(err)
	}
	a, err := Open(dir, Options{Logs: dir})
	if err != nil {
		t.Fatal(err)
	}
	last, err := a.Last()
	if err != nil || last == nil || last.Zxid != 12 {
		t.Fatalf("the last: %+v, %v", last, err)
	}
	if tree, err := a.Tree(last.Zxid, nil); err != nil || tree.Zxid != 12 {
		t.Errorf("its tree: %+v, %v", tree, err)
	}
	var gap *Gap
	err = a.ReadAfter(9, func(*datatree.Txn) bool { return true })
	if !errors.As(err, &gap) || gap.Last != 9 || gap.Next.Zxid != 12 {
		t.Errorf("between them: %v", err)
	}
	checkTree(t, dir, 12)
	if tree, err := Read(filepath.Join(dir, versionDir, "snapshot.9"), Options{}); err != nil || tree.Zxid != 9 {
		t.Errorf("the older one: %+v, %v", tree, err)
	}
}
