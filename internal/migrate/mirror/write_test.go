package mirror

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// A large change gets a record of its own, because the store may refuse it together with others.
func TestLargeChangeGetsItsOwnRecord(t *testing.T) {
	m := &Mirror{tree: datatree.New()}
	for i, size := range []int{10, 10, 1 << 20, 10, 10} {
		body := jute.AppendBuffer(jute.AppendString(nil, "/"), make([]byte, size))
		head := jute.AppendLong(jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, 1), 1), int64(i+1)), 5)
		txn, err := datatree.Decode(jute.AppendInt(append(jute.AppendInt(head, int32(proto.OpSetData)), body...),
			int32(i+1)))
		if err != nil {
			t.Fatal(err)
		}
		m.queue = append(m.queue, queuedTxn{txn, time.Now()})
	}
	for _, want := range []znode.Zxid{2, 3, 5} {
		r, err := m.next()
		if err != nil || r.Zxid != want {
			t.Fatalf("a record up to %d, %v, want %d", r.Zxid, err, want)
		}
		m.head, m.queue = r.Head, m.queue[len(r.Txns):]
	}
	if r, err := m.next(); r != nil || err != nil {
		t.Errorf("%+v, %v", r, err)
	}
}
