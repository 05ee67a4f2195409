package files

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rs/zerolog"
	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/internal/base/disk"
)

// Repair fixes the states after a crash that etcd cannot handle. The files must not be Uninitialized.
func (f *Files) Repair(log zerolog.Logger) error {
	if f.ahead {
		log.Warn().Uint64("database", f.db.applied.index).Uint64("wal", f.log.lastIndex()).
			Msg("etcd's database is ahead of its WAL, as after a crash; this member continues from its database")
		if err := f.align(); err != nil {
			return err
		}
	}
	return errors.Join(f.log.restoreLength(), removeUnwritableSpares(f.dir))
}

// removeUnwritableSpares deletes the files that a killed etcd has prepared for its WAL, unless this user can write
// them. etcd would start, and fail only when it needs the WAL's next file.
func removeUnwritableSpares(dir string) error {
	for _, name := range []string{"0.tmp", "1.tmp"} {
		name = filepath.Join(datadir.ToWALDir(dir), name)
		spare, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err == nil {
			err = spare.Close()
		} else if errors.Is(err, fs.ErrPermission) {
			err = os.Remove(name)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// DeleteUninitialized deletes the files of an etcd that has never stored anything.
func DeleteUninitialized(dir string) error {
	member := filepath.Join(dir, "member")
	if err := os.RemoveAll(member); err != nil {
		return err
	}
	return disk.MakeDir(member) // etcd would not sync the directory entry
}

// align makes the WAL and the database end at the same entry. Otherwise the member could vote for a leader that lacks
// entries of this database, and then skip that leader's entries with the same indexes.
func (f *Files) align() error {
	if index := f.sharedIndex(); index > 0 { // preferred, since the database's own index may be damaged
		return f.rewindDatabase(index)
	}
	return f.advanceWAL()
}

// rewindDatabase sets the database's consistent index back, so that etcd applies the entries after index again.
func (f *Files) rewindDatabase(index uint64) error {
	term := f.log.snapshot.term
	if entries := f.log.upTo(index); len(entries) > 0 {
		term = entries[len(entries)-1].term
	}
	db, err := bbolt.Open(DatabaseFile(f.dir), 0o600, &bbolt.Options{NoFreelistSync: true})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		meta := tx.Bucket(schema.Meta.Name())
		return errors.Join(
			meta.Put(schema.MetaConsistentIndexKeyName, binary.BigEndian.AppendUint64(nil, index)),
			meta.Put(schema.MetaTermKeyName, binary.BigEndian.AppendUint64(nil, term)))
	})
	return errors.Join(err, db.Close())
}

// advanceWAL records the database in the WAL as a snapshot, as if the leader had sent it.
func (f *Files) advanceWAL() error {
	applied, members := f.db.applied, &raftpb.ConfState{}
	for id, m := range f.db.members {
		if m.IsLearner {
			members.Learners = append(members.Learners, id)
		} else {
			members.Voters = append(members.Voters, id)
		}
	}
	state := &raftpb.HardState{Term: new(f.log.term), Vote: new(f.log.vote), Commit: new(applied.index)}
	if applied.term > f.log.term { // that term already has a leader, so vote for nobody else in it
		state.Term, state.Vote = new(applied.term), new(f.log.member)
	}
	w, err := f.openTornWAL()
	if err != nil {
		return err
	}
	err = w.SaveSnapshot(&walpb.Snapshot{Index: new(applied.index), Term: new(applied.term), ConfState: members})
	if err == nil {
		err = w.Save(state, nil)
	}
	return errors.Join(err, w.Close())
}

// CommitAll marks all entries of the WAL as committed, for a member that will continue alone. etcd would drop the last
// ones, although they may have been acknowledged: the WAL records a commit only together with the next entry.
func (f *Files) CommitAll() error {
	w, err := f.openTornWAL()
	if err != nil {
		return err
	}
	state := &raftpb.HardState{Term: new(f.log.term), Vote: new(f.log.vote), Commit: new(f.log.lastIndex())}
	return errors.Join(w.Save(state, nil), w.Close(), f.log.restoreLength())
}

// openTornWAL is openWAL for a WAL whose last record may be torn.
func (f *Files) openTornWAL() (*wal.WAL, error) {
	w, err := f.openWAL()
	if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(zap.NewNop(), walDir(f.dir)) {
		return f.openWAL()
	}
	return w, err
}

// openWAL opens the WAL for writing.
func (f *Files) openWAL() (*wal.WAL, error) {
	from := &walpb.Snapshot{Index: new(f.log.snapshot.index), Term: new(f.log.snapshot.term)}
	w, err := wal.Open(zap.NewNop(), walDir(f.dir), from)
	if err != nil {
		return nil, err
	}
	if _, _, _, err := w.ReadAll(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

// restoreLength extends the last WAL file to its full size again, so that a torn record never looks like a truncated
// file. etcd shortens the file for a moment at each start.
func (l *raftLog) restoreLength() error {
	info, err := os.Stat(l.lastFile)
	if err != nil || info.Size() >= wal.SegmentSizeBytes {
		return err
	}
	return os.Truncate(l.lastFile, wal.SegmentSizeBytes)
}
