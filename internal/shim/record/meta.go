package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/shim/znode"
)

// FormatMeta is what stands under MetaKey where the tree is a log. Its first byte is the format
// of everything under the prefix; what a later build needs to say follows as in FormatError.
func FormatMeta() []byte { return []byte{Format, 0} }

// FormatOf returns the format of a tree by what stands under MetaKey: 1, which has one key for
// each znode and a Meta, or Format. The error matches ErrRestoring where a Restoring stands
// there, ErrJournal where it is a JournalMeta, and is a FormatError where the format is a later one.
func FormatOf(b []byte) (int, error) {
	switch {
	case len(b) == 0 || b[0] == 0 || b[0] == Format && !bytes.Equal(b, FormatMeta()):
		return 0, ErrCorrupt
	case IsRestoring(b):
		return 0, ErrRestoring
	case b[0] == journalFormat:
		return 0, ErrJournal
	case b[0] > journalFormat:
		return 0, later(b)
	}
	return int(b[0]), nil
}

// journalFormat is that of a tree whose last records may be in a journal.
const journalFormat = Format + 1

// ErrJournal: the last records may be in a journal, which is not here.
var ErrJournal = errors.New("the last writes are in the journal of a server that was killed, and it is missing or damaged: " +
	"put it back, or start once with --restored to go on without them")

// JournalMeta is what stands under MetaKey while the last records may be in the journal of that id. Earlier
// versions refuse it.
func JournalMeta(id uint64) []byte {
	const needs = "1.0.0" // of hquorum
	return binary.BigEndian.AppendUint64(appendString([]byte{journalFormat}, needs), id)
}

// Meta describes a tree of format 1 as a whole.
type Meta struct {
	// Base is added to every zxid; it is raised by a restore or an import, so
	// that no client sees time go back.
	Base znode.Zxid
	// Cluster is the store's cluster id that Base was set for.
	Cluster uint64
	// Time is when Base was set, in milliseconds since the Unix epoch.
	Time int64
}

// Append encodes m behind dst.
func (m Meta) Append(dst []byte) []byte {
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, int64(m.Base))
	dst = binary.AppendUvarint(dst, m.Cluster)
	return binary.AppendVarint(dst, m.Time)
}

// FormatError is the error of FormatOf for what a later build has written.
type FormatError struct {
	Format int
	Needs  string // the first version of hquorum that reads it; empty: it is not told
}

// Error implements error.
func (e FormatError) Error() string {
	needs := "a later version of hquorum"
	if e.Needs != "" {
		needs = "hquorum " + e.Needs + " or later"
	}
	return fmt.Sprintf("the data is in format %d, and this hquorum reads format %d at most: %s is needed", e.Format, journalFormat, needs)
}

// Unwrap makes it match ErrVersion.
func (FormatError) Unwrap() error { return ErrVersion }

// later is the FormatError of a Meta of a later format. Whatever else that holds, it
// begins with the format and, behind its length, the first version that reads it.
func later(b []byte) error {
	e := FormatError{Format: int(b[0])}
	c := cursor{b: b[1:]}
	if needs := c.take(int(min(c.uvarint(), 64))); c.err == nil {
		e.Needs = string(needs)
	}
	return e
}

// DecodeMeta decodes what Append made.
func DecodeMeta(b []byte) (Meta, error) {
	c := open(b)
	m := Meta{Base: c.zxid(), Cluster: c.uvarint(), Time: c.int64()}
	return decoded(&c, m)
}
