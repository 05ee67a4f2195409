package journal_test

import (
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// formerEntry returns an entry as hquorum 1.0 wrote it.
func formerEntry(magic string, id, content []byte) []byte {
	rest := append(binary.BigEndian.AppendUint32(append([]byte{}, id...), uint32(len(content))), content...)
	sum := crc32.Checksum(rest, crc32.MakeTable(crc32.Castagnoli))
	return append(binary.BigEndian.AppendUint32([]byte(magic), sum), rest...)
}

// The files of hquorum 1.0 can be recovered, but must be blanked before they are written to.
func TestFormerFiles(t *testing.T) {
	r := newRig(t)
	files, _ := r.disk.Open()
	write := func(file int, at int64, b []byte) {
		t.Helper()
		if _, err := files[file].WriteAt(b, at); err != nil {
			t.Fatal(err)
		}
	}
	m := meta(t, r.store)
	id := m[len(m)-8:]
	for i := range files {
		write(i, 0, make([]byte, 8*block))
		write(i, 0, formerEntry("hqjf", id, []byte("/hquorum/")))
	}
	for i, path := range []znode.Path{"/a", "/b"} {
		create := record.Change{Kind: record.ZnodeCreated, Path: path, Data: make([]byte, 5000), ACL: znode.OpenACL}
		rec := record.Record{Before: r.last.Zxid, Head: r.last, Txns: []record.Txn{{Changes: []record.Change{create}}}}
		rec.Zxid++
		r.last = rec.Head
		write(0, int64(1+2*i)*block, formerEntry("hqjr", id, rec.Append(nil)))
	}
	if journal.Prepared(files[0]) {
		t.Error("the file counts as prepared; want it to be filled again")
	}
	if n, err := r.recover(); n != 2 || err != nil {
		t.Errorf("got %d znodes and %v; want 2", n, err)
	}
}
