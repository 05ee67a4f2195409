package files

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/raft/v3/raftpb"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file opens the files of a stopped etcd, checks that the WAL and the database belong together, and gives access
// to their content.

// Files holds the files of a stopped etcd, after a check has found no damage.
type Files struct {
	dir string
	log *raftLog
	db  *database
	// uninitialized means that the first start was interrupted before etcd had stored or promised anything.
	uninitialized bool
	// ahead means that the database has applied entries that the WAL lacks.
	ahead bool
}

// Inspect checks the files of the etcd in dir, and calls use unless they are damaged. The files are valid until
// use returns. Any error is of type fault.Crash.
func Inspect(dir string, use func(*Files) error) error {
	err := withMappedFiles(func(m *mappedFiles) error {
		f := &Files{dir: dir}
		if err := f.read(m); err != nil {
			return err
		}
		return use(f)
	})
	if err != nil {
		return fault.Crash{Reason: err.Error()}
	}
	return nil
}

func (f *Files) read(m *mappedFiles) (err error) {
	if f.log, err = readWAL(m, f.dir); err != nil {
		return err
	}
	f.db, err = readDatabase(m, DatabaseFile(f.dir))
	if err != nil && f.log.lastFile == "" && f.databaseIsTiny() {
		f.db, err = &database{}, nil // etcd creates the database before the WAL
	}
	if err != nil {
		return err
	}
	if f.log.term == 0 {
		if f.uninitialized = len(f.db.revisions) == 0; !f.uninitialized {
			return errors.New("the WAL is missing or empty, and the database is not")
		}
		return nil
	}
	if f.db.applied.index < f.log.snapshot.index {
		if f.db, err = f.receivedDatabase(m); err != nil {
			return err
		}
	}
	if err := f.compare(); err != nil {
		return err
	}
	f.replay()
	return nil
}

// databaseIsTiny reports whether the database has no more than the four pages of a new bbolt file.
func (f *Files) databaseIsTiny() bool {
	info, err := os.Stat(DatabaseFile(f.dir))
	return err == nil && info.Size() <= 4*int64(os.Getpagesize())
}

// receivedDatabase reads the database that the leader has sent, and that etcd has not installed yet.
func (f *Files) receivedDatabase(m *mappedFiles) (*database, error) {
	name := filepath.Join(filepath.Dir(DatabaseFile(f.dir)), fmt.Sprintf("%016x.snap.db", f.log.snapshot.index))
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		const text = "the database is missing or too old: it ends with entry %d, and the WAL needs all entries up to %d"
		return nil, fmt.Errorf(text, f.db.applied.index, f.log.snapshot.index)
	}
	d, err := readDatabase(m, name)
	if err == nil && d.applied.index < f.log.snapshot.index {
		err = fmt.Errorf("database file %s is incomplete", filepath.Base(name))
	}
	return d, err
}

// compare checks that the database and the WAL belong together.
func (f *Files) compare() error {
	l, applied := f.log, f.db.applied
	f.ahead = applied.index > l.lastIndex() ||
		applied.index > l.commit && l.entries[applied.index-l.snapshot.index-1].term != applied.term
	if !f.ahead {
		return checkApplied(f.db, l, applied.index)
	}
	// A follower applies committed entries while it writes them to its WAL, so a crash can leave its database ahead.
	// In any other case this is damage.
	if alone := len(f.db.members) == 1 && f.db.members[l.member] != nil; alone || l.endsWithFile {
		const text = "the WAL lacks entries that the database has applied: it ends with %d, and the database with %d"
		return fmt.Errorf(text, l.lastIndex(), applied.index)
	}
	if index := f.sharedIndex(); index > 0 {
		return checkApplied(f.db, l, index)
	}
	// Only a put that the WAL lacks confirms the index. A damaged index would mislead this member and the others.
	if newest, _ := f.db.newestPuts(); lastPut(l.entries, newest) >= 0 || l.snapshot.index > 0 && !l.hasTwoPuts() {
		return fmt.Errorf("the database claims entry %d, and the WAL ends with %d", applied.index, l.lastIndex())
	}
	return nil
}

// sharedIndex is for a database that is ahead of the WAL. It returns a WAL index at which the keys had their current
// values, or 0 if the database has puts that the WAL lacks.
func (f *Files) sharedIndex() uint64 {
	if source := f.log.sourceOfNewest(f.db); source > 0 {
		return max(source, f.log.commit)
	}
	return 0
}

// IsNew reports whether etcd has never run in dir.
func IsNew(dir string) bool {
	_, err := os.Stat(walDir(dir))
	return errors.Is(err, os.ErrNotExist)
}

// Exist reports whether etcd has created anything in dir.
func Exist(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "member"))
	return !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
}

// DatabaseFile returns the database of the etcd in dir.
func DatabaseFile(dir string) string { return filepath.Join(dir, "member", "snap", "db") }

// Key is a key in the database.
type Key struct {
	Name            string
	Value           []byte // valid as long as the Files are
	Modified, Lease int64
}

// Key returns a key of the database, or the zero Key.
func (f *Files) Key(name string) Key {
	if r := f.db.keys[name]; r != nil {
		return Key{name, r.value, int64(r.main), int64(r.lease)}
	}
	return Key{}
}

// Keys returns the keys that exist, sorted by name. It includes the writes that the WAL knows to be committed.
func (f *Files) Keys() []Key {
	keys := make([]Key, 0, len(f.db.keys))
	for name := range f.db.keys {
		keys = append(keys, f.Key(name))
	}
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys
}

// Uninitialized reports whether the first start was interrupted before etcd had stored or promised anything.
func (f *Files) Uninitialized() bool { return f.uninitialized }

// IDs returns the cluster's ID and this member's.
func (f *Files) IDs() (cluster, member string) {
	return types.ID(f.log.cluster).String(), types.ID(f.log.member).String()
}

// Members returns the members that the database knows.
func (f *Files) Members() []bootstrap.Member {
	return Describe(slices.Collect(maps.Values(f.db.members)))
}

// Describe converts etcd's records of members.
func Describe(members []*membership.Member) []bootstrap.Member {
	all := make([]bootstrap.Member, len(members))
	for i, m := range members {
		all[i] = bootstrap.Member{
			ID: m.ID.String(), Name: m.Name, URLs: m.PeerURLs, Learner: m.IsLearner,
		}
	}
	return all
}

// NeverElected reports whether the cluster never held an election, so that this member has promised nothing.
func (f *Files) NeverElected() bool { return f.log.term == 1 && len(f.db.revisions) == 0 }

// Settled reports whether this has always been the only member, and its database has all that its WAL writes.
func (f *Files) Settled() bool {
	alone := len(f.db.members) == 1 && f.db.members[f.log.member] != nil && len(f.db.removed) == 0
	pending := f.log.entries[len(f.log.upTo(f.db.applied.index)):]
	return alone && !slices.ContainsFunc(pending, raftEntry.mayWrite)
}

// WhyNotVoter returns the reason why this member has no vote, or "". The text completes a sentence that begins with
// "the member".
func (f *Files) WhyNotVoter() string {
	id := f.log.member
	switch self := f.db.members[id]; {
	case f.uninitialized:
		return "has never been part of a cluster"
	case f.db.removed[id] || slices.ContainsFunc(f.log.entries, func(e raftEntry) bool { return e.removes(id) }):
		return "was removed from its cluster"
	case self != nil && self.IsLearner:
		return "was still a learner"
	}
	return ""
}

// removes reports whether the entry removes the member id. That member may have stopped before it applied the entry.
func (e raftEntry) removes(id uint64) bool {
	var change raftpb.ConfChange
	return e.kind == raftpb.EntryConfChange && proto.Unmarshal(e.data, &change) == nil &&
		change.GetType() == raftpb.ConfChangeRemoveNode && change.GetNodeId() == id
}

// Revision returns the revision of Keys.
func (f *Files) Revision() int64 { return int64(f.db.revision) }

// Committed returns the index up to which etcd will replay its WAL without asking another member. It is 0 if the
// database has all these entries.
func (f *Files) Committed() uint64 {
	if index := min(f.log.commit, f.log.lastIndex()); index > f.db.applied.index {
		return index
	}
	return 0
}

// Written returns when the WAL was last written.
func (f *Files) Written() time.Time {
	info, err := os.Stat(f.log.lastFile)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime().UTC().Truncate(time.Second)
}

// Removed returns the IDs of the members that the database knows to be removed.
func (f *Files) Removed() (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(f.db.removed)) {
		ids = append(ids, types.ID(id).String())
	}
	return ids
}

// mappedFiles holds memory-mapped files. Copying them would slow the start down too much.
type mappedFiles struct{ all [][]byte }

// withMappedFiles calls read, and unmaps its files afterwards. A block that the disk cannot read becomes an error.
func withMappedFiles(read func(*mappedFiles) error) (err error) {
	var m mappedFiles
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		for _, data := range m.all {
			_ = unix.Munmap(data) // fails only for memory that is not mapped
		}
		switch broken := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = fmt.Errorf("a file cannot be read: %w", syscall.EIO)
		default:
			panic(broken)
		}
	}()
	return read(&m)
}

// open maps a file and returns its content. data[written:] is a hole, and contains only zeros.
func (m *mappedFiles) open(name string) (data []byte, written int, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return nil, 0, err
	}
	if data, err = unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED); err != nil {
		return nil, 0, fmt.Errorf("map %s: %w", name, err)
	}
	m.all = append(m.all, data)
	for end := int64(0); ; {
		at, err := file.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, syscall.ENXIO) {
			return data, min(int(end), len(data)), nil
		}
		if err == nil {
			end, err = file.Seek(at, unix.SEEK_HOLE)
		}
		if err != nil || end <= at {
			return data, len(data), nil //nolint:nilerr // this file system does not report holes
		}
	}
}
