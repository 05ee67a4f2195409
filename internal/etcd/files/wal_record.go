package files

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/protobuf/encoding/protowire"
)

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

// checkEnd examines the bytes after the last valid record of the last file. It accepts a torn write, and returns an
// error for damage. A torn write was never acknowledged. It lacks whole sectors, which still hold the zeros of the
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
