package persistence

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"hash"
	"hash/adler32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file writes a data directory from which a ZooKeeper server can start, and moves its older files aside.

// ErrNewerData means that the directory holds newer data, which ZooKeeper would load instead of the tree to be written.
var ErrNewerData = errors.New("there is later data already")

// Write makes dir the data directory of a ZooKeeper server that starts with t. logDir, if not empty, is the server's
// dataLogDir. Write refuses a running server or newer data in either, and moves older data to version-2.before-ZXID.
func Write(dir, logDir string, t *datatree.Tree) error {
	if err := checkTarget(dir, logDir, t.Zxid); err != nil {
		return err
	}
	for _, where := range versionDirs(dir, logDir) {
		if !blocked(where) {
			continue
		}
		if err := os.Remove(where); err != nil {
			return err
		}
	}
	if err := writeTree(versionOf(dir), t, (*disk.File).Keep); err != nil {
		return err
	}
	for _, where := range versionDirs(dir, logDir) {
		if err := setAside(where, t.Zxid); err != nil {
			return err
		}
	}
	return makeLogDir(dir, logDir)
}

func checkTarget(dir, logDir string, zxid znode.Zxid) error {
	if err := checkStopped(versionDirs(dir, logDir)); err != nil {
		return err
	}
	return CheckNothingNewer(dir, logDir, zxid)
}

// makeLogDir creates a missing version-2 in logDir, with the owner of the one in dir, because ZooKeeper may be unable
// to. It does nothing if logDir is not on this machine, or if this user cannot act for its owner.
func makeLogDir(dir, logDir string) error {
	where := versionOf(logDir)
	if logDir == "" || foreign(filepath.Dir(where)) {
		return nil
	}
	switch err := os.Mkdir(where, 0o755); {
	case errors.Is(err, fs.ErrExist), errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return errors.Join(own(versionOf(dir), where), disk.SyncDir(filepath.Dir(where)))
}

// Try writes the same files as Write and deletes them again, to check permissions and free space.
func Try(dir, logDir string, t *datatree.Tree) error {
	if err := checkTarget(dir, logDir, t.Zxid); err != nil {
		return err
	}
	where := versionOf(dir)
	if blocked(where) {
		where = filepath.Dir(where)
	}
	return writeTree(where, t, (*disk.File).Sync)
}

// finish completes a written file: it either keeps the file or only syncs it.
type finish func(*disk.File) error

func writeTree(where string, t *datatree.Tree, finish finish) error {
	if _, err := os.Stat(where); errors.Is(err, fs.ErrNotExist) && foreign(filepath.Dir(where)) {
		return fmt.Errorf("%s belongs to another user, whose ZooKeeper could not write to a directory that this user "+
			"makes there: run this as that user, or as root", filepath.Dir(where))
	}
	if err := makeDir(where); err != nil {
		return err
	}
	name := fmt.Sprintf("%s%x", snapshotPrefix, uint64(t.Zxid))
	err := writeFile(where, name, 0o644, func(out io.Writer) error { return writeSnapshot(out, t) }, finish)
	if err != nil {
		return err
	}
	return writeEpochs(where, t.Zxid>>32, finish)
}

// makeDir creates a directory and its missing parents. Each gets the owner of the directory in which it is created.
func makeDir(dir string) error {
	up := filepath.Dir(dir)
	err := os.Mkdir(dir, 0o755)
	if errors.Is(err, fs.ErrNotExist) && up != dir {
		if err = makeDir(up); err == nil {
			err = os.Mkdir(dir, 0o755)
		}
	}
	if err == nil {
		return errors.Join(own(up, dir), disk.SyncDir(up))
	}
	if info, missing := os.Stat(dir); missing == nil && info.IsDir() {
		return nil
	}
	return err
}

// CheckNothingNewer returns ErrNewerData if a snapshot or a log has anything after zxid.
func CheckNothingNewer(dataDir, logDir string, zxid znode.Zxid) error {
	for _, dir := range slices.DeleteFunc(versionDirs(dataDir, logDir), blocked) {
		for _, kind := range []string{snapshotPrefix, logPrefix} {
			all, err := list(dir, kind)
			if err != nil {
				return err
			}
			if len(all) == 0 {
				continue
			}
			f := all[len(all)-1]
			last := f.zxid
			if kind == logPrefix {
				err = readLog(f, func(txn *datatree.Txn, _ znode.Zxid) error { last = txn.Zxid; return nil })
			}
			if err != nil {
				return err
			}
			if last > zxid {
				return fmt.Errorf("%w: %s goes to 0x%x, and the tree to 0x%x",
					ErrNewerData, f.path, int64(last), int64(zxid))
			}
		}
	}
	return nil
}

// writeSnapshot writes a snapshot that ZooKeeper reads in any version and with any settings. It therefore stops
// after the first seal: the rest depends on digest.enabled, and a server with the other setting would consider
// it damaged.
func writeSnapshot(out io.Writer, t *datatree.Tree) error {
	sum := adler32.New()
	return writeSealed(io.MultiWriter(out, sum), sum, t.Write)
}

// writeSealed writes the part of a snapshot that all versions share: the header, the tree and the first seal.
func writeSealed(both io.Writer, sum hash.Hash32, tree func(io.Writer) error) error {
	head := jute.AppendLong(jute.AppendInt(jute.AppendInt(nil, snapshotMagic), fileVersion), noID)
	if _, err := both.Write(head); err != nil {
		return err
	}
	if err := tree(both); err != nil {
		return err
	}
	return writeSeal(both, sum)
}

func writeSeal(out io.Writer, sum hash.Hash32) error {
	_, err := out.Write(jute.AppendString(jute.AppendLong(nil, int64(sum.Sum32())), seal))
	return err
}

// writeEpochs writes the epoch files, without which a member of an ensemble refuses the snapshot. It keeps a
// higher epoch, which a server that has run before may have.
func writeEpochs(where string, epoch znode.Zxid, finish finish) error {
	for _, name := range []string{"acceptedEpoch", "currentEpoch"} { // the order matters
		text, err := os.ReadFile(filepath.Join(where, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if is, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && is >= int64(epoch) {
			continue
		}
		err = writeFile(where, name, 0o644, func(out io.Writer) error {
			_, err := io.WriteString(out, strconv.FormatInt(int64(epoch), 10))
			return err
		}, finish)
		if err != nil {
			return err
		}
	}
	return nil
}

// writeFile writes a temporary file that belongs to the directory's owner, and passes it to finish.
func writeFile(dir, name string, mode fs.FileMode, write func(io.Writer) error, finish finish) error {
	f, err := disk.Create(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	defer f.Discard()
	buffer := bufio.NewWriterSize(f, bufferBytes)
	if err := errors.Join(write(buffer), buffer.Flush(), f.Chmod(mode), own(dir, f.Name())); err != nil {
		return err
	}
	return finish(f)
}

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

// versionDirs returns the version-2 directories in which a ZooKeeper looks for snapshots and logs.
func versionDirs(dir, logDir string) []string {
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

// setAside moves all logs, and the snapshots before zxid, to a directory that ZooKeeper does not read. Otherwise a
// leader might send a follower a DIFF from an old log instead of the snapshot.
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
