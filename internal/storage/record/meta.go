package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines the values that describe a store as a whole: its format, the zxids of format 1, the ZooKeeper that
// it is a copy of, and the servers' secret.

// FormatMeta returns the value of MetaKey for a tree that is stored as a log. Its first byte is the format of
// everything under the prefix. In a later format, the version for FormatError.Needs follows.
func FormatMeta() []byte { return []byte{Format, 0} }

// FormatOf returns the format of a tree, given the value of MetaKey. The result is Format, or 1 for a tree
// with a Meta and one key for each znode. The error matches ErrRestoring if the value is a Restoring, and
// ErrJournal if it is a JournalMeta. It is a FormatError for a later format.
func FormatOf(b []byte) (int, error) {
	switch {
	case len(b) == 0 || b[0] == 0 || b[0] == Format && !bytes.Equal(b, FormatMeta()):
		return 0, ErrCorrupt
	case IsRestoring(b):
		return 0, ErrRestoring
	case b[0] == journalFormat:
		return 0, ErrJournal
	case b[0] > journalFormat:
		return 0, newFormatError(b)
	}
	return int(b[0]), nil
}

// journalFormat is the format of a tree whose last records may be in a journal.
const journalFormat = Format + 1

// ErrJournal means that the last records may be in a journal that is not available.
var ErrJournal = errors.New("the last writes are in the journal of a server that was killed, " +
	"and it is missing or damaged: put it back, or start once with --restored to continue without them")

// JournalMeta returns the value of MetaKey while the last records may be in the journal with that id. Earlier
// versions refuse it.
func JournalMeta(id uint64) []byte {
	const needs = "1.0.0" // the first version of hquorum that reads it
	return binary.BigEndian.AppendUint64(appendString([]byte{journalFormat}, needs), id)
}

// Meta describes a tree of format 1 as a whole.
type Meta struct {
	// Base is added to every zxid. A restore or an import raises it, so that no client sees zxids decrease.
	Base znode.Zxid
	// Cluster is the store's cluster id that Base was set for.
	Cluster uint64
	// Time is when Base was set, in milliseconds since the Unix epoch.
	Time int64
}

// Append appends the encoding of m to dst.
func (m Meta) Append(dst []byte) []byte {
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, int64(m.Base))
	dst = binary.AppendUvarint(dst, m.Cluster)
	return binary.AppendVarint(dst, m.Time)
}

// FormatError means that a later version of hquorum wrote the data.
type FormatError struct {
	Format int
	Needs  string // the first version of hquorum that reads it; empty if unknown
}

// Error implements error.
func (e FormatError) Error() string {
	needs := "a later version of hquorum"
	if e.Needs != "" {
		needs = "hquorum " + e.Needs + " or later"
	}
	return fmt.Sprintf("the data is in format %d, and this hquorum reads format %d at most: %s is needed",
		e.Format, journalFormat, needs)
}

// Unwrap returns ErrVersion.
func (FormatError) Unwrap() error { return ErrVersion }

// newFormatError returns the FormatError for a value of MetaKey in a later format. In every format, that
// value starts with the format number, followed by the length-prefixed first version that reads it.
func newFormatError(b []byte) error {
	e := FormatError{Format: int(b[0])}
	c := cursor{b: b[1:]}
	if needs := c.take(int(min(c.uvarint(), 64))); c.err == nil {
		e.Needs = string(needs)
	}
	return e
}

// DecodeMeta decodes the output of Meta.Append.
func DecodeMeta(b []byte) (Meta, error) {
	c := open(b)
	m := Meta{Base: c.zxid(), Cluster: c.uvarint(), Time: c.int64()}
	return decoded(&c, m)
}

// In format 1, which snapshots still have, a zxid is base + (etcd revision << 12 | position in the etcd Txn). A Txn
// cannot know its own revision, so it stores its own zxids as pending: as negative numbers that hold only the position.

// MaxPosition is the highest position of a transaction within one etcd Txn.
const MaxPosition = 1<<12 - 1

// PendingZxid returns the zxid of the transaction at pos in the Txn that stores it.
func PendingZxid(pos int) znode.Zxid { return znode.Zxid(^pos) }

// ResolveZxid turns a pending zxid into the final one, given the stored base and the etcd revision that holds it. It
// returns a final zxid as it is.
func ResolveZxid(z, base znode.Zxid, revision int64) znode.Zxid {
	if z >= 0 {
		return z
	}
	return base + znode.Zxid(revision<<12|int64(^z))
}

// LastZxid returns the highest zxid that revision can hold.
func LastZxid(base znode.Zxid, revision int64) znode.Zxid {
	return base + znode.Zxid(revision<<12|MaxPosition)
}

// CopySource marks the tree as a copy of a ZooKeeper that still serves its clients. While it is stored, only
// the process that copies may write.
type CopySource struct {
	// Since is when copying began, in milliseconds since the Unix epoch.
	Since int64
	// Servers lists the ZooKeeper's servers as in its zoo.cfg, or is the address of a standalone server. It
	// is empty if the tree is about to move back to a ZooKeeper.
	Servers string
}

// serverHostPattern finds the host in a line such as server.1=host:2888:3888.
var serverHostPattern = regexp.MustCompile(`(?m)^server\.[^=]+=\[?(.+?)\]?:\d+:\d+$`)

// Names returns the hosts of an ensemble's servers, or the address of a standalone ZooKeeper.
func (s CopySource) Names() []string {
	var names []string
	for _, found := range serverHostPattern.FindAllStringSubmatch(s.Servers, -1) {
		names = append(names, found[1])
	}
	if names == nil && s.Servers != "" {
		return []string{s.Servers}
	}
	return names
}

// Append appends the encoding of s to dst.
func (s CopySource) Append(dst []byte) []byte {
	return append(binary.AppendVarint(append(dst, version), s.Since), s.Servers...)
}

// DecodeCopySource decodes the output of CopySource.Append.
func DecodeCopySource(b []byte) (CopySource, error) {
	c := open(b)
	s := CopySource{Since: c.int64(), Servers: string(c.rest())}
	return decoded(&c, s)
}

// Secret authenticates the servers of a store to each other when one forwards its writes to another.
type Secret [32]byte

// Append appends the encoding of s to dst.
func (s Secret) Append(dst []byte) []byte { return append(append(dst, version), s[:]...) }

// DecodeSecret decodes the output of Secret.Append.
func DecodeSecret(b []byte) (Secret, error) {
	c := open(b)
	var s Secret
	copy(s[:], c.take(len(s)))
	return decoded(&c, s)
}
