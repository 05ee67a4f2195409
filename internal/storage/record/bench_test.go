package record

import (
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

var plainNode = Node{
	Data: make([]byte, 100), ACL: znode.OpenACL, Czxid: 1 << 40, Mzxid: 1 << 40,
	Ctime: 1_700_000_000_000, Mtime: 1_700_000_000_000, Version: 7,
}

func BenchmarkNode(b *testing.B) {
	b.Run("append", func(b *testing.B) {
		b.ReportAllocs()
		dst := make([]byte, 0, NodeSize(plainNode))
		for b.Loop() {
			dst = AppendNode(dst[:0], plainNode)
		}
	})
	b.Run("size", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if NodeSize(plainNode) == 0 {
				b.Fatal("no size")
			}
		}
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		encoded := AppendNode(nil, plainNode)
		for b.Loop() {
			if _, err := DecodeNode(encoded); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkRecord measures the codec on 256 writes of 100 bytes each.
func BenchmarkRecord(b *testing.B) {
	r := &Record{}
	for i := range 256 {
		path := znode.Path(fmt.Sprintf("/hbase/rs/host%03d", i))
		r.Txns = append(r.Txns, Txn{
			Session: znode.SessionID(i % 8), Time: 1_700_000_000_000,
			Changes: []Change{{Kind: DataSet, Path: path, Data: plainNode.Data}},
		})
	}
	b.Run("append", func(b *testing.B) {
		b.ReportAllocs()
		var dst []byte
		for b.Loop() {
			dst = r.Append(dst[:0])
		}
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		encoded := r.Append(nil)
		for b.Loop() {
			if _, err := DecodeRecord(encoded); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// TestPlainNodesAllocateNothing checks that neither the open ACL nor a znode's data is copied.
func TestPlainNodesAllocateNothing(t *testing.T) {
	encoded, room := AppendNode(nil, plainNode), make([]byte, 0, 1000)
	if n := testing.AllocsPerRun(100, func() {
		if node, err := DecodeNode(encoded); err != nil || len(AppendNode(room, node)) != len(encoded) {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
