package persistence

import (
	"bufio"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file writes the logs and snapshots of hquorum's history, in ZooKeeper's format, for Archive to read.

// Log writes transactions for Archive to read. It is not safe for concurrent use. It does not sync, so a crash
// of the machine may lose what it wrote.
type Log struct {
	out    *os.File
	buffer *bufio.Writer
	head   []byte // buffer for an entry's header
	size   int64
}

// NewLog opens a log that starts with the transaction first, whose predecessor is the transaction before. Only
// the file's owner may read it.
func NewLog(dir string, before, first znode.Zxid) (*Log, error) {
	where := filepath.Join(dir, versionDir)
	if err := os.MkdirAll(where, 0o700); err != nil {
		return nil, err
	}
	name := filepath.Join(where, fmt.Sprintf("%s%x", logPrefix, uint64(first)))
	out, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	l := &Log{out: out, buffer: bufio.NewWriterSize(out, bufferBytes)}
	// If the log exists, append to it, after cutting off an end that a full disk left incomplete or that is damaged.
	old := logFile{file: file{path: out.Name()}, in: out}
	err = old.read(decodeCopy, func(*datatree.Txn) error { return nil })
	if err == nil || errors.Is(err, datatree.ErrDamaged) {
		err = out.Truncate(old.at)
	}
	if err != nil {
		return nil, errors.Join(err, out.Close())
	}
	if old.at > 0 {
		return l, nil
	}
	// ZooKeeper writes 0 in place of before, because its zxids are consecutive.
	head := jute.AppendLong(jute.AppendInt(jute.AppendInt(nil, logMagic), fileVersion), int64(before))
	_, err = l.buffer.Write(head)
	return l, err
}

// Write writes a transaction, as datatree.Txn.Append encodes it.
func (l *Log) Write(entry []byte) error {
	l.head = jute.AppendInt(jute.AppendLong(l.head[:0], int64(adler32.Checksum(entry))), int32(len(entry)))
	l.size += int64(len(entry)) + entryFramingBytes
	_, err := l.buffer.Write(l.head)
	if err == nil {
		_, err = l.buffer.Write(entry)
	}
	if err == nil {
		err = l.buffer.WriteByte(endOfEntry)
	}
	return err
}

// Rewind deletes all entries but the first, and reports whether there is one. Call it before Write.
func (l *Log) Rewind() (kept bool, err error) {
	old := logFile{file: file{path: l.out.Name()}, in: l.out}
	err = old.read(decodeCopy, func(*datatree.Txn) error {
		if old.count > 0 {
			return errStop
		}
		return nil
	})
	if errors.Is(err, errStop) {
		err = l.out.Truncate(old.at)
	}
	return old.count > 0, err
}

// Size returns the number of bytes that were passed to Write, plus their framing.
func (l *Log) Size() int64 { return l.size }

// Deleted reports whether the log's file is certainly gone.
func (l *Log) Deleted() bool {
	_, err := os.Stat(l.out.Name())
	return errors.Is(err, fs.ErrNotExist)
}

// Flush makes the written transactions visible to readers.
func (l *Log) Flush() error { return l.buffer.Flush() }

// Close implements io.Closer.
func (l *Log) Close() error { return errors.Join(l.buffer.Flush(), l.out.Close()) }

// WriteArchiveSnapshot writes a snapshot for Archive to read, started right after the transaction zxid. write must
// write the tree and return the last transaction whose changes the tree may contain. Only the file's owner may read it.
func WriteArchiveSnapshot(dir string, zxid znode.Zxid, write func(io.Writer) (znode.Zxid, error)) error {
	where := filepath.Join(dir, versionDir)
	if err := os.MkdirAll(where, 0o700); err != nil {
		return err
	}
	return writeFile(where, fmt.Sprintf("%s%x", snapshotPrefix, uint64(zxid)), 0o600, func(out io.Writer) error {
		sum := adler32.New()
		both := io.MultiWriter(out, sum)
		var end znode.Zxid
		err := writeSealed(both, sum, func(out io.Writer) (err error) {
			end, err = write(out)
			return err
		})
		if err != nil {
			return err
		}
		// A digest with version 0, which readers do not check.
		if _, err := both.Write(jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, int64(end)), 0), 0)); err != nil {
			return err
		}
		return writeSeal(both, sum)
	}, (*disk.File).Keep)
}
