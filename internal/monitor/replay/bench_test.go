package replay

import (
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

var records = flag.Int("records", 1_000_000, "how many BenchmarkMoment has")

// day writes the files of one day, in which a thousand znodes change constantly. Each log has 100,000
// transactions and follows a snapshot.
func day(b *testing.B, dir string, end time.Time) {
	b.Helper()
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	tree, zxid := datatree.New(), znode.Zxid(0)
	var log *persistence.Log
	write := func(c record.Change, number int32) {
		zxid++
		if zxid%100_000 == 1 {
			must(persistence.WriteArchiveSnapshot(dir, zxid-1, func(out io.Writer) (znode.Zxid, error) {
				return zxid - 1, tree.Write(out)
			}))
			if log != nil {
				must(log.Close())
			}
			var err error
			log, err = persistence.NewLog(dir, 0, zxid)
			must(err)
		}
		t := &datatree.Txn{Session: 1, Request: 1, Zxid: zxid, Time: end.Add(time.Duration(int(zxid)-*records) * (24 * time.Hour / time.Duration(*records))).UnixMilli()}
		t.Add(c, number)
		must(log.Write(t.Append(nil)))
		tree.Apply(t)
	}
	create := func(p znode.Path) {
		write(record.Change{Kind: record.ZnodeCreated, Path: p, ACL: znode.OpenACL, Data: make([]byte, 100)}, 1)
	}
	for _, p := range []znode.Path{"/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/replication"} {
		create(p)
	}
	for i := range 1000 {
		create(znode.Path(fmt.Sprintf("/hbase/replication/%d", i)))
	}
	random := rand.New(rand.NewPCG(1, 2))
	for int(zxid) < *records {
		p := znode.Path(fmt.Sprintf("/hbase/replication/%d", random.IntN(1000)))
		write(record.Change{Kind: record.DataSet, Path: p, Data: make([]byte, 100)}, tree.Node(p).Version+1)
	}
	must(log.Close())
}

// BenchmarkMoment queries random moments of a busy day.
func BenchmarkMoment(b *testing.B) {
	dir, end := b.TempDir(), time.Now()
	day(b, dir, end)
	random := rand.New(rand.NewPCG(1, 2))
	for b.Loop() {
		q, err := New(Options{Dir: dir, At: Point{Time: end.Add(-time.Duration(random.IntN(1440)) * time.Minute)}})
		if err != nil {
			b.Fatal(err)
		}
		ctx, stop := context.WithCancel(b.Context())
		if err := q.Follow(ctx, &stopAtPoint{&sourcetest.Mirror{}, q, stop}); !q.ReachedPoint() {
			b.Fatal(err)
		}
	}
}

// stopAtPoint is a sink that stops Follow when it has reached the point in time.
type stopAtPoint struct {
	*sourcetest.Mirror
	q    *Quorum
	stop func()
}

func (r *stopAtPoint) Ready(int64, time.Time) {
	if r.q.ReachedPoint() {
		r.stop()
	}
}
