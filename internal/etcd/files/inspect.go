package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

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
