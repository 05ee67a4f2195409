package files

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// This file reads etcd's WAL, and distinguishes a write that a crash has torn from damage.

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

const (
	// frameSize is the size of the length field before each WAL record. Records begin at multiples of it.
	frameSize = 8
	// sectorSize is the unit that a disk writes atomically.
	sectorSize = 512
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// walRecord is a walpb.Record in a file.
type walRecord struct {
	kind int64
	crc  uint32 // of the data of all records up to this one
	data []byte
	end  int
}

// follows reports whether r's checksum is correct, given the checksum of the record before it.
func (r walRecord) follows(before uint32) bool {
	return r.crc == crc32.Update(before, castagnoli, r.data)
}

// frameAt decodes the frame at an offset. It returns the record's length and the offset of the next frame.
func frameAt(file []byte, at int) (length, end int) {
	if at+frameSize > len(file) {
		return 0, at + frameSize
	}
	frame := binary.LittleEndian.Uint64(file[at:])
	length = int(frame << 8 >> 8)
	if end = at + frameSize + length; frame>>63 == 1 {
		end += int(frame >> 56 & 7) // padding
	}
	return length, end
}

func walRecordAt(file []byte, at int) (r walRecord, ok bool) {
	length, end := frameAt(file, at)
	if length == 0 || end > len(file) || end%frameSize != 0 {
		return r, false
	}
	f, ok := decodeFields(file[at+frameSize:][:length], "nnb")
	return walRecord{kind: int64(f.number[1]), crc: uint32(f.number[2]), data: f.bytes[3], end: end}, ok
}

// checkEnd checks the bytes after the last valid record of the last file. It accepts a torn write, and returns an error
// for damage. A torn write was never acknowledged. It lacks whole sectors, which still hold the zeros of the
// preallocated file.
func (l *raftLog) checkEnd(file []byte, end, written int) error {
	_, err := os.Stat(l.lastFile + ".broken")
	repaired := err == nil // by etcd, which leaves the file short
	if allZero(file[end:max(end, written)]) {
		l.endsWithFile = end+frameSize > len(file) && !repaired
		return nil
	}
	length, next := frameAt(file, end)
	switch {
	case l.onlyFrameIsWrong(file, end):
		return errors.New("the length of a record is damaged")
	case next > len(file) && int64(len(file)) < wal.SegmentSizeBytes && !repaired:
		return errors.New("the file was cut short")
	case length > 0 && next <= len(file) && !hasZeroSector(file, end+frameSize, next):
		return errors.New("a record is damaged")
	case syncedLater(file, end, written):
		return errors.New("there is a hole, and later records follow it")
	}
	return nil
}

// onlyFrameIsWrong reports whether a valid record follows a frame that does not describe it.
func (l *raftLog) onlyFrameIsWrong(file []byte, at int) bool {
	begin := at + frameSize
	if begin > len(file) || begin%sectorSize == 0 && allZero(file[at:begin]) { // the frame's sector was not written
		return false
	}
	end := begin
	for range 3 {
		_, _, n := protowire.ConsumeField(file[end:])
		end += max(n, 0)
	}
	f, ok := decodeFields(file[begin:end], "nnb")
	return ok && len(f.bytes[3]) > 0 && walRecord{crc: uint32(f.number[2]), data: f.bytes[3]}.follows(l.crc)
}

// syncedLater reports whether the records after offset from prove that the bytes at from had reached the disk. etcd
// writes entries, then the hard state, and syncs the file before it writes anything else.
func syncedLater(file []byte, from, written int) bool {
	for at := from; at < written; at += frameSize {
		entry, ok := walRecordAt(file, at)
		if !ok || entry.kind != wal.EntryType {
			continue
		}
		state, ok := walRecordAt(file, entry.end)
		if !ok || state.kind != wal.StateType || !state.follows(entry.crc) {
			continue
		}
		if next, ok := walRecordAt(file, state.end); ok && next.follows(state.crc) {
			return true
		}
	}
	return false
}

// hasZeroSector reports whether file[from:to] is all zeros within any one sector.
func hasZeroSector(file []byte, from, to int) bool {
	for from < to {
		next := min(to, from-from%sectorSize+sectorSize)
		if allZero(file[from:next]) {
			return true
		}
		from = next
	}
	return false
}

func allZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }
