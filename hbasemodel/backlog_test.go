package hbasemodel

import (
	"fmt"
	"testing"
	"time"
)

// TestLongBacklogIsCounted ships a queue that came when the model was full.
func TestLongBacklogIsCounted(t *testing.T) {
	const queue, wals = "/hbase/replication/rs/rs1,16020,1/dr", 50
	wal := func(i int64) Znode {
		at := time.UnixMilli(17e11 + i)
		return Znode{Path: fmt.Sprint(queue, "/rs1%2C16020%2C1.", 17e11+i), Stat: Stat{Czxid: i, Ctime: at, Mtime: at}}
	}
	m := New(Options{Parents: []string{"/hbase"}})
	for i := range maxFullZnodes {
		m.Put(Znode{Path: fmt.Sprint("/hbase/replication/hfile-refs/dr/", i)})
	}
	m.Put(Znode{Path: queue})
	for i := range int64(wals) {
		m.Put(wal(i))
	}
	m.Ready(1, time.Now())
	for i := range wals {
		s, err := m.Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		q, oldest, left := s.Replication.Queues.Rows[0], wal(int64(i)), wals-i
		got := [...]int{len(q.WALs), q.Size(), s.Cluster.Counts.QueueWALs, s.Sizes.Listings[1].Children}
		if want := [...]int{1, left, left, left}; got != want {
			t.Fatalf("WALs listed, in the queue, in the cluster and in the listing: got %v; want %v", got, want)
		}
		if first := q.WALs[0].Origin; first.Path != oldest.Path || !first.Mtime.Equal(oldest.Stat.Mtime) {
			t.Fatalf("the first WAL is %+v; want %+v", first, oldest)
		}
		oldest.Stat.Version = int32(i % 2)
		m.Put(oldest)
		m.Delete(oldest.Path, 2)
	}
}
