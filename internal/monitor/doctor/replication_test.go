package doctor

import (
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

func TestStalledNeedsAClosedWAL(t *testing.T) {
	p := healthy(t)
	p.peer()
	wal := func(queue, group string, n int) string {
		return fmt.Sprintf("replication/rs/%s/%s/%s.%s.%d", rs[1], queue, rs[1].Escaped(), group, n)
	}
	expect := func(after time.Duration, what string, want int) {
		t.Helper()
		p.wait(after)
		if got := of(p.examine().Anomalies, "P3"); len(got) != want {
			t.Errorf("%v after %s: got %q, want %d findings", after, what, texts(got), want)
		}
	}
	p.put(wal("1", "a", 1), nil)
	p.put(wal("1", "b", 2), nil)
	expect(7*24*time.Hour, "two groups fell idle", 0)
	p.put(wal("1", "b", 3), nil)
	expect(29*time.Minute, "a roll", 0)
	p.write(wal("1", "a", 1), znodes.Position{Position: 9})
	expect(time.Minute, "only the other group shipped", 1)
	p.vanish(wal("1", "b", 2))
	expect(time.Hour, "the closed WAL was shipped", 0)
	p.put(wal("1-gone,1,1", "a", 1), nil)
	expect(29*time.Minute, "a claim", 0)
	expect(time.Minute, "29 minutes without progress", 1)
	p.peer()
	expect(time.Minute, "the peer was enabled", 0)
}

// HBase 2.6 can keep its peers in files.
func TestOrphansNeedTheListOfPeers(t *testing.T) {
	p := healthy(t)
	for i, s := range rs {
		p.serve(s, int64(i+1), "2.6.4")
	}
	p.queue(rs[1], "1", 1)
	for want := range 2 {
		p.examine()
		p.wait(time.Hour)
		if got := of(p.examine().Anomalies, "P2"); len(got) != want {
			t.Errorf("got %q after %d answers of the master, want as many findings", texts(got), want)
		}
		p.m.Writer().SetInventory("/hbase", hbasemodel.Inventory{Peers: []*hbasemodel.Peer{}})
	}
}
