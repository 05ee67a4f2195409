package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/shim/znode"
)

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
	return fmt.Sprintf("the data is in format %d, and this hquorum reads format %d at most: %s is needed", e.Format, journalFormat, needs)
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
