package persistence

import (
	"bytes"
	"encoding/binary"
	"hash/adler32"
	"os"
)

// checkRest returns an error if an unreadable transaction is followed by a complete one, or is complete except
// for a wrong length. In both cases the log is damaged. Anything else is normal: ZooKeeper pads its logs with
// zeros, and leaves a partial transaction when it is stopped. A running server may also have completed the
// transaction since it was read.
func (l *logFile) checkRest() error {
	rest, err := readData(l.in, l.at)
	if err != nil {
		return err
	}
	if !startsWithEntry(rest) && containsEntry(rest) {
		return l.damaged()
	}
	return nil
}

// maxRestBytes limits how much data after an unreadable entry is examined.
const maxRestBytes = 64 << 20

// readData returns up to maxRestBytes of a file from offset at, without the zeros at the file's end.
func readData(in *os.File, at int64) ([]byte, error) {
	end, err := dataEnd(in, at)
	if err != nil || end == at {
		return nil, err
	}
	rest := make([]byte, min(end-at, maxRestBytes))
	_, err = in.ReadAt(rest, at)
	return rest, err
}

var zeros [64 << 10]byte

// dataEnd returns the offset of the zeros at the end of a file, or from if only zeros follow that offset.
func dataEnd(in *os.File, from int64) (int64, error) {
	info, err := in.Stat()
	if err != nil {
		return 0, err
	}
	block := make([]byte, len(zeros))
	for end := info.Size(); end > from; end -= int64(len(block)) {
		block = block[:min(int64(len(block)), end-from)]
		begin := end - int64(len(block))
		if _, err := in.ReadAt(block, begin); err != nil {
			return 0, err
		}
		if !bytes.Equal(block, zeros[:len(block)]) {
			return begin + int64(len(bytes.TrimRight(block, "\x00"))), nil
		}
	}
	return from, nil
}

// entryHeaderBytes is the size of the checksum and the length that precede the transaction in an entry.
const entryHeaderBytes = entryFramingBytes - 1

// containsEntry reports whether b, which begins with an unreadable entry, contains a complete transaction.
func containsEntry(b []byte) bool {
	last := len(b) - 1
	if last > entryHeaderBytes && b[last] == endOfEntry && sumOf(b) == adler32.Checksum(b[entryHeaderBytes:last]) {
		return true // only its length is wrong
	}
	for ; len(b) > entryFramingBytes; b = b[1:] {
		if startsWithEntry(b) {
			return true
		}
	}
	return false
}

// startsWithEntry reports whether b begins with a complete transaction.
func startsWithEntry(b []byte) bool {
	if len(b) <= entryFramingBytes || binary.BigEndian.Uint32(b) != 0 {
		return false
	}
	size := int64(binary.BigEndian.Uint32(b[8:]))
	return size > 0 && size <= int64(len(b)-entryFramingBytes) && b[entryHeaderBytes+size] == endOfEntry &&
		sumOf(b) == adler32.Checksum(b[entryHeaderBytes:entryHeaderBytes+size])
}

// sumOf returns the checksum at the start of an entry.
func sumOf(b []byte) uint32 { return binary.BigEndian.Uint32(b[4:]) }

// dataSize returns the size of a file without the zeros that pad it.
func dataSize(path string) int64 {
	in, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer in.Close()
	size, _ := dataEnd(in, 0) // a later read of the file reports the error
	return size
}
