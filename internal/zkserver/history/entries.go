package history

import (
	"encoding/binary"
	"iter"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// entries holds transactions in the log's encoding, each preceded by its zxid and its length.
type entries []byte

const entryHeaderBytes = 12

func (e *entries) add(txn *datatree.Txn) {
	begin := len(*e)
	b := binary.BigEndian.AppendUint64(*e, uint64(txn.Zxid))
	b = txn.Append(append(b, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(b[begin+entryHeaderBytes-4:], uint32(len(b)-begin-entryHeaderBytes))
	*e = b
}

// split returns the entries up to and including last, and those after it.
func (e entries) split(last znode.Zxid) (until, later entries) {
	at := 0
	for zxid, entry := range e.all() {
		if zxid > last {
			break
		}
		at += entryHeaderBytes + len(entry)
	}
	return e[:at], e[at:]
}

func (e entries) all() iter.Seq2[znode.Zxid, []byte] {
	return func(yield func(znode.Zxid, []byte) bool) {
		for rest := []byte(e); len(rest) > 0; {
			end := entryHeaderBytes + binary.BigEndian.Uint32(rest[entryHeaderBytes-4:])
			if !yield(znode.Zxid(binary.BigEndian.Uint64(rest)), rest[entryHeaderBytes:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}
