package hbasemodel

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// A claim creates the znodes of a queue again, but ships nothing.
func TestClaimIsNoShipment(t *testing.T) {
	at := time.UnixMilli(1_772_359_200_000)
	for _, c := range []struct {
		queue   string
		version int32
		want    time.Time
	}{{"dr", 1, at}, {"dr-a,1,1", 0, time.Time{}}, {"dr-a,1,1", 1, at}} {
		m, queue := New(Options{Parents: []string{"/hbase"}}), "/hbase/replication/rs/b,1,1/"+c.queue
		m.Put(Znode{Path: queue, Data: []byte{}})
		m.Put(Znode{
			Path: queue + "/w.1", Data: payload.Encode("", znodes.Position{Position: 500}),
			Stat: Stat{Ctime: at, Mtime: at, Version: c.version},
		})
		m.Ready(1, at)
		r, err := m.Replication("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Queues.Rows[0].WALs[0].Shipped; !got.Equal(c.want) {
			t.Errorf("%s in version %d: got the time %v; want %v", c.queue, c.version, got, c.want)
		}
	}
}
