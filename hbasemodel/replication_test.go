package hbasemodel

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// A claim creates the znodes of a queue again, but ships nothing.
func TestClaimedQueueKeepsTheTimeOfItsShipment(t *testing.T) {
	shipped := time.UnixMilli(1_772_359_200_000)
	data := payload.Encode("", znodes.Position{Position: 500})
	put := func(m *Model, queue string, at time.Duration, version int32) {
		m.Put(Znode{Path: "/hbase/replication/rs/" + queue, Data: []byte{}})
		m.Put(Znode{Path: "/hbase/replication/rs/" + queue + "/w.1", Data: data, Stat: Stat{
			Ctime: shipped.Add(at), Mtime: shipped.Add(at), Version: version,
		}})
	}
	expect := func(m *Model, want time.Time) {
		t.Helper()
		m.Ready(1, shipped)
		r, err := m.Replication("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Queues.Rows[len(r.Queues.Rows)-1].WALs[0].Shipped; !got.Equal(want) {
			t.Errorf("got the time %v; want %v", got, want)
		}
	}
	watching, late := New(Options{Parents: []string{"/hbase"}}), New(Options{Parents: []string{"/hbase"}})
	put(watching, "a,1,1/dr", 0, 7)
	put(watching, "b,1,1/dr-a,1,1", time.Hour, 0)
	expect(watching, shipped)
	watching.Delete("/hbase/replication/rs/b,1,1/dr-a,1,1/w.1", 2) // a source may report the deletion first
	put(watching, "c,1,1/dr-a,1,1-b,1,1", 2*time.Hour, 0)
	expect(watching, shipped)

	put(late, "b,1,1/dr-a,1,1", time.Hour, 0)
	expect(late, time.Time{})
	put(late, "b,1,1/dr-a,1,1", 3*time.Hour, 1)
	expect(late, shipped.Add(3*time.Hour))
}
