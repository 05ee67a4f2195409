package persistence

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"os"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file reads transaction logs, and distinguishes the incomplete last entry of a healthy log from damage.

const (
	logMagic   = 0x5a4b4c47 // ZKLG
	endOfEntry = 'B'
	// bufferBytes is small, because a search by time reads only the first transaction of many logs.
	bufferBytes = 64 << 10
)

// logFile is a log that may still grow.
type logFile struct {
	file
	in     *os.File
	at     int64      // offset of the next entry
	count  int        // number of entries read
	before znode.Zxid // the predecessor of the first transaction; 0 if the log does not record it
}

func openLog(f file) (*logFile, error) {
	in, err := os.Open(f.path)
	return &logFile{file: f, in: in}, err
}

// readLog calls each for the transactions of a log. For the first one, before is its predecessor if the log
// records it; otherwise before is 0. Only an incomplete transaction may follow the last one: more is an error.
func readLog(f file, each func(txn *datatree.Txn, before znode.Zxid) error) error {
	return scanLog(f, decodeCopy, each)
}

// decoder decodes an entry of a log. The memory of entry is reused for the next one.
type decoder func(entry []byte) (*datatree.Txn, error)

// decodeCopy is the decoder for transactions that may be kept.
func decodeCopy(entry []byte) (*datatree.Txn, error) { return datatree.Decode(bytes.Clone(entry)) }

// decodeInPlace returns a decoder whose result is valid until the next entry is read.
func decodeInPlace(selects datatree.Selector) decoder {
	txn := &datatree.Txn{}
	return func(entry []byte) (*datatree.Txn, error) { return txn, txn.Decode(entry, selects) }
}

// scanLog is readLog with a decoder.
func scanLog(f file, decode decoder, each func(txn *datatree.Txn, before znode.Zxid) error) error {
	if !f.snapshotTime.IsZero() {
		return each(&datatree.Txn{Zxid: f.zxid, Time: f.snapshotTime.UnixMilli()}, 0)
	}
	l, err := openLog(f)
	if err != nil {
		return err
	}
	defer l.in.Close()
	err = l.read(decode, func(txn *datatree.Txn) error {
		before := l.before
		l.before = 0
		return each(txn, before)
	})
	if err != nil {
		return err
	}
	return l.checkRest()
}

const (
	logHeaderBytes    = 16 // magic, version and id
	entryFramingBytes = 13 // checksum, length and end marker
)

// read calls each for the transactions that have not been read yet. The last one may be incomplete, which is
// not an error: the server is still writing it, or stopped while writing it and never acknowledged it.
func (l *logFile) read(decode decoder, each func(*datatree.Txn) error) error {
	if _, err := l.in.Seek(l.at, io.SeekStart); err != nil {
		return err
	}
	buffered := bufio.NewReaderSize(l.in, bufferBytes)
	r := jute.NewReader(buffered)
	if l.at == 0 {
		magic := r.Int()
		r.Int()
		l.before = znode.Zxid(r.Long())
		switch {
		case isEOF(r.Err()):
			return nil // the file was created, but has no header yet
		case r.Err() == nil && magic != logMagic:
			return fmt.Errorf("%s: %w: it is not a transaction log", l.path, datatree.ErrDamaged)
		}
		l.at = logHeaderBytes
	}
	for {
		sum, entry, end := nextEntry(buffered, r)
		switch {
		case r.Err() == nil && sum == 0 && len(entry) == 0, errors.Is(r.Err(), io.EOF):
			return nil
		case r.Err() != nil && !isEOF(r.Err()) && !errors.Is(r.Err(), jute.ErrNegative):
			return fmt.Errorf("%s: %w", l.path, r.Err())
		case r.Err() != nil || end != endOfEntry:
			return l.checkRest()
		case sum != int64(adler32.Checksum(entry)):
			return l.damaged()
		}
		txn, err := decode(entry)
		if err == nil {
			err = each(txn)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", l.path, err)
		}
		l.at += entryFramingBytes + int64(len(entry))
		l.count++
	}
}

// nextEntry reads an entry with r, which reads from in. It does not copy one that is in the buffer.
func nextEntry(in *bufio.Reader, r *jute.Reader) (sum int64, entry []byte, end byte) {
	if b, _ := in.Peek(in.Buffered()); len(b) >= entryFramingBytes && r.Err() == nil {
		if size := int64(binary.BigEndian.Uint32(b[8:])); size <= int64(len(b)-entryFramingBytes) {
			_, _ = in.Discard(entryFramingBytes + int(size)) // it is buffered
			last := entryHeaderBytes + size
			return int64(binary.BigEndian.Uint64(b)), b[entryHeaderBytes:last], b[last]
		}
	}
	return r.Long(), r.Buffer(), r.Byte()
}

func (l *logFile) damaged() error {
	return fmt.Errorf("%s: %w: transaction %d of this file", l.path, datatree.ErrDamaged, l.count+1)
}

// isEOF reports whether err means that the file has ended.
func isEOF(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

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

// maxRestBytes limits how much data after an unreadable entry is checked.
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
