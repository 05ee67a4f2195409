package persistence

import (
	"compress/gzip"
	"errors"
	"fmt"
	"hash/adler32"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/klauspost/compress/snappy/xerial"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// entry returns a log entry that creates /zxid. In a later epoch, it pretends that a hundred others came before it.
func entry(zxid znode.Zxid) []byte {
	creates := int32(zxid & counterMask)
	if zxid > counterMask {
		creates += 100
	}
	b := proto.AppendACL(jute.AppendBuffer(jute.AppendString(nil, fmt.Sprintf("/%d", zxid)), nil), znode.OpenACL)
	return entryOf(zxid, proto.OpCreate, jute.AppendInt(jute.AppendBool(b, false), creates))
}

func entryOf(zxid znode.Zxid, op proto.OpCode, body []byte) []byte {
	b := jute.AppendInt(jute.AppendLong(nil, 1), 1)
	b = append(jute.AppendInt(jute.AppendLong(jute.AppendLong(b, int64(zxid)), 5), int32(op)), body...)
	return append(jute.AppendBuffer(jute.AppendLong(nil, int64(adler32.Checksum(b))), b), endOfEntry)
}

// writeLog writes a log of the transactions from first to last, followed by the bytes in more.
func writeLog(t *testing.T, dir string, first, last znode.Zxid, more ...byte) {
	t.Helper()
	b := jute.AppendLong(jute.AppendInt(jute.AppendInt(nil, logMagic), fileVersion), 0)
	for zxid := first; zxid <= last; zxid++ {
		b = append(b, entry(zxid)...)
	}
	write(t, filepath.Join(dir, versionDir, fmt.Sprintf("%s%x", logPrefix, uint64(first))), append(b, more...))
}

func write(t *testing.T, name string, b []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, b, 0o644)); err != nil {
		t.Fatal(err)
	}
}

// snapshotDir returns a directory with a snapshot of the tree after the transaction zxid.
func snapshotDir(t *testing.T, zxid znode.Zxid) (dir string) {
	t.Helper()
	before := t.TempDir()
	writeLog(t, before, 1, zxid)
	tree, err := Read(before, Options{})
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	if err := Write(dir, "", tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

// checkTree checks that the tree in dir has the transactions up to zxid, and no more.
func checkTree(t *testing.T, dir string, zxid znode.Zxid) {
	t.Helper()
	tree, err := Read(dir, Options{Log: zerolog.New(zerolog.NewTestWriter(t)), Logs: dir})
	if err != nil {
		t.Error(err)
		return
	}
	if tree.Zxid != zxid || tree.Len() != len([]string{"/", "/zookeeper", "/zookeeper/quota"})+int(zxid) {
		t.Errorf("it ends at %d with %d znodes, want %d", tree.Zxid, tree.Len(), zxid)
	}
}

func TestSnapshotAndLogs(t *testing.T) {
	dir := snapshotDir(t, 9)
	checkTree(t, dir, 9)
	writeLog(t, dir, 5, 12)
	writeLog(t, dir, 13, 14, make([]byte, 100)...)
	checkTree(t, dir, 14)
	checkTree(t, filepath.Join(dir, versionDir), 14)
}

func TestPackedSnapshots(t *testing.T) {
	for _, packing := range []string{".gz", ".snappy"} {
		dir := snapshotDir(t, 9)
		name := filepath.Join(dir, versionDir, "snapshot.9")
		plain, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if packing == ".snappy" {
			write(t, name+packing, xerial.Encode(nil, plain))
		} else {
			f, err := os.Create(name + packing)
			if err != nil {
				t.Fatal(err)
			}
			w := gzip.NewWriter(f)
			if _, err := w.Write(plain); errors.Join(err, w.Close(), f.Close()) != nil {
				t.Fatal(err)
			}
		}
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
		checkTree(t, dir, 9)
	}
}

// A server that is stopped while it writes leaves half a transaction, or half a snapshot.
func TestCutWhileItWasWritten(t *testing.T) {
	dir := snapshotDir(t, 9)
	torn := entry(12)
	clear(torn[len(torn)/2:])
	writeLog(t, dir, 10, 11, torn...)
	write(t, filepath.Join(dir, versionDir, "snapshot.b"), []byte("ZKSN\x00\x00"))
	checkTree(t, dir, 11)
}

// A snapshot lacks znodes that were deleted while it was written, and the log still changes and deletes them.
func TestDeletedWhileTheSnapshotWasWritten(t *testing.T) {
	dir := snapshotDir(t, 9)
	gone := jute.AppendString(nil, "/gone")
	set := entryOf(10, proto.OpSetData, jute.AppendInt(jute.AppendBuffer(gone, nil), 1))
	writeLog(t, dir, 10, 9, append(set, entryOf(11, proto.OpDelete, gone)...)...)
	if tree, err := Read(dir, Options{}); err != nil || tree.Zxid != 11 {
		t.Errorf("%+v, %v", tree, err)
	}
}

func TestReadRejectsDamagedOrMissingFiles(t *testing.T) {
	for name, break_ := range map[string]func(t *testing.T, dir string){
		"a transaction within the log": func(t *testing.T, dir string) {
			torn := entry(12)
			torn[30]++
			writeLog(t, dir, 10, 11, append(torn, entry(13)...)...)
		},
		"a log is missing": func(t *testing.T, dir string) { writeLog(t, dir, 11, 12) },
		"it is not a transaction log": func(t *testing.T, dir string) {
			write(t, filepath.Join(dir, versionDir, "log.a"), make([]byte, 99))
		},
		"the only snapshot": func(t *testing.T, dir string) { flip(t, filepath.Join(dir, versionDir, "snapshot.9")) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := snapshotDir(t, 9)
			break_(t, dir)
			if tree, err := Read(dir, Options{Logs: dir}); !errors.Is(err, datatree.ErrDamaged) {
				t.Errorf("%+v, %v", tree, err)
			}
		})
	}
}

// flip changes a byte in the middle of a file.
func flip(t *testing.T, name string) {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2]++
	write(t, name, b)
}

func TestReadReportsWhichDataIsMissing(t *testing.T) {
	empty := t.TempDir()
	for dir, want := range map[string]error{
		empty: ErrNoData, filepath.Join(empty, "missing"): os.ErrNotExist,
		filepath.Join(empty, versionDir): ErrNoData, snapshotDir(t, 3): ErrNoLogs,
	} {
		if filepath.Base(dir) == versionDir {
			if err := os.Mkdir(dir, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := Read(dir, Options{}); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", dir, err, want)
		}
	}
}

// Write refuses a directory with newer data, because ZooKeeper would start with that.
func TestWriteRefusesADirectoryWithNewerData(t *testing.T) {
	nine := snapshotDir(t, 9)
	tree, err := Read(nine, Options{Logs: nine})
	if err != nil {
		t.Fatal(err)
	}
	dir, logDir := t.TempDir(), t.TempDir()
	writeLog(t, logDir, 5, 10)
	if err := Write(dir, logDir, tree); !errors.Is(err, ErrNewerData) {
		t.Errorf("%v", err)
	}
	if err := Write(snapshotDir(t, 8), "", tree); err != nil {
		t.Error(err)
	}
}

// sealAgain appends a seal over all of b.
func sealAgain(b []byte) []byte {
	return jute.AppendString(jute.AppendLong(b, int64(adler32.Checksum(b))), seal)
}

// Try detects a directory that cannot be written, and leaves no files.
func TestTryDetectsAnUnwritableDirectoryAndLeavesNoFiles(t *testing.T) {
	tree, err := Read(filepath.Join(snapshotDir(t, 9), versionDir, "snapshot.9"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "new", "data")
	if err := Try(dir, "", tree); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(filepath.Join(dir, versionDir)); err != nil || len(left) > 0 {
		t.Errorf("it leaves %v, %v", left, err)
	}
	file := filepath.Join(dir, "file")
	write(t, file, nil)
	if err := Try(file, "", tree); err == nil {
		t.Error("a file can be a data directory")
	}
}

// The files that Write creates belong to ZooKeeper's user.
func TestWrittenFilesBelongToTheDirectoryOwner(t *testing.T) {
	tree, err := Read(filepath.Join(snapshotDir(t, 9), versionDir, "snapshot.9"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() != 0 {
		if err := Write("/", "", tree); err == nil || errors.Is(err, os.ErrPermission) {
			t.Errorf("in a directory of another user: %v", err)
		}
		return
	}
	dir := t.TempDir()
	const user = 2345
	if err := os.Chown(dir, user, user); err != nil {
		t.Fatal(err)
	}
	if err := Write(filepath.Join(dir, "data"), "", tree); err != nil {
		t.Fatal(err)
	}
	err = filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		info, failed := os.Stat(path)
		if err = errors.Join(err, failed); err == nil && info.Sys().(*syscall.Stat_t).Uid != user {
			t.Errorf("%s belongs to somebody else", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
