package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
)

// raftLog is the content of etcd's WAL. etcd's own reader cannot check a WAL: it takes the first hole for the end of
// the log, and erases everything after it.
type raftLog struct {
	lastFile           string // empty if there are no files
	member, cluster    uint64
	term, vote, commit uint64      // the hard state
	snapshot           position    // the snapshot from which etcd starts
	nextSnapshot       position    // the last snapshot written; it counts once it is committed
	entries            []raftEntry // the entries after the snapshot
	endsWithFile       bool        // no free space follows the last record, so the file may be truncated
	crc                uint32      // of all records so far
}

// position identifies a raft entry.
type position struct{ index, term uint64 }

type raftEntry struct {
	position
	kind raftpb.EntryType
	data []byte
}

func (l *raftLog) lastIndex() uint64 { return l.snapshot.index + uint64(len(l.entries)) }

// upTo returns the entries up to index, which must not be before the snapshot.
func (l *raftLog) upTo(index uint64) []raftEntry {
	return l.entries[:min(index, l.lastIndex())-l.snapshot.index]
}

func walDir(dir string) string { return filepath.Join(dir, "member", "wal") }

// readWAL reads the WAL of the etcd in dir. It accepts a torn tail, but no other damage.
func readWAL(m *mappedFiles, dir string) (*raftLog, error) {
	files, err := os.ReadDir(walDir(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	files = slices.DeleteFunc(files, func(f fs.DirEntry) bool { return !strings.HasSuffix(f.Name(), ".wal") })
	l := &raftLog{}
	for i, file := range files {
		l.lastFile = filepath.Join(walDir(dir), file.Name())
		data, written, err := m.open(l.lastFile)
		if err != nil {
			return nil, err
		}
		end, err := l.readFile(data, i == 0)
		switch {
		case err != nil:
		case i == len(files)-1:
			err = l.checkEnd(data, end, written)
		case !allZero(data[end:max(end, written)]):
			err = errors.New("a record is damaged")
		}
		if err != nil {
			return nil, fmt.Errorf("WAL file %s, byte %d: %w", file.Name(), end, err)
		}
	}
	if len(l.entries) > 0 && l.entries[0].index != l.snapshot.index+1 || l.commit > l.lastIndex() {
		return nil, fmt.Errorf("the WAL lacks entries between %d and %d", l.snapshot.index, l.commit)
	}
	return l, nil
}

// readFile reads records up to the first invalid one, and returns that record's offset.
func (l *raftLog) readFile(data []byte, first bool) (end int, err error) {
	for {
		r, ok := walRecordAt(data, end)
		if !ok || r.kind != wal.CrcType && !r.follows(l.crc) {
			return end, nil
		}
		if r.kind == wal.CrcType && (end > 0 || !first && r.crc != l.crc) {
			return end, errors.New("the records before this one are missing or damaged")
		}
		if !l.add(r) {
			return end, errors.New("a record does not fit those before it")
		}
		l.crc, end = r.crc, r.end
	}
}

// add applies a record to l, and reports whether it is plausible. The checksum does not cover a record's kind.
func (l *raftLog) add(r walRecord) (ok bool) {
	var f fields
	switch r.kind {
	case wal.CrcType:
		ok = len(r.data) == 0
	case wal.MetadataType:
		f, ok = decodeFields(r.data, "nn")
		ok = ok && (l.member == 0 || l.member == f.number[1])
		l.member, l.cluster = f.number[1], f.number[2]
	case wal.SnapshotType:
		f, ok = decodeFields(r.data, "nnb")
		l.nextSnapshot = position{f.number[1], f.number[2]}
	case wal.StateType:
		f, ok = decodeFields(r.data, "nnn")
		ok = ok && f.number[1] >= l.term
		l.term, l.vote, l.commit = f.number[1], f.number[2], f.number[3]
	case wal.EntryType:
		f, ok = decodeFields(r.data, "nnnb")
		e := raftEntry{position{index: f.number[3], term: f.number[2]}, raftpb.EntryType(f.number[1]), f.bytes[4]}
		ok = ok && f.number[1] <= uint64(raftpb.EntryConfChange) && e.term > 0
		l.append(e)
	}
	if next := l.nextSnapshot; next.index > l.snapshot.index && next.index <= l.commit {
		l.snapshot = next
		l.entries = slices.DeleteFunc(l.entries, func(e raftEntry) bool { return e.index <= next.index })
	}
	return ok
}

// append adds an entry. A new leader may replace the last ones, and a snapshot from the leader leaves a gap.
func (l *raftLog) append(e raftEntry) {
	keep := uint64(0)
	if len(l.entries) > 0 && e.index-l.entries[0].index <= uint64(len(l.entries)) {
		keep = e.index - l.entries[0].index
	}
	l.entries = append(l.entries[:keep], e)
}
