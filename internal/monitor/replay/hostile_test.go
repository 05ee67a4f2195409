package replay

import (
	"context"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestNoFilesEndAServer runs every query on files that were deleted, truncated or overwritten, or that hold
// data that ZooKeeper never writes. Each query must return an answer or an error, without a panic.
func TestNoFilesEndAServer(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	for seed := range suite.Size[uint64](10, 40) {
		random := rand.New(rand.NewPCG(seed, 8))
		dir := damagedHistory(t, random)
		var log strings.Builder
		for _, at := range []Point{{}, {Time: second(3)}, {Zxid: znode.Zxid(random.IntN(20))}} {
			o := Options{Dir: dir, At: at, Log: zerolog.New(&log).Level(zerolog.ErrorLevel)}
			_, _, _ = Tree(t.Context(), o)
			q, err := New(o)
			if err != nil {
				continue
			}
			ctx, stop := context.WithCancel(t.Context())
			_ = q.Follow(ctx, &stopAtPoint{&sourcetest.Mirror{}, q, stop})
			stop()
			for _, path := range []string{"/", "/hbase", ""} {
				filter := sourceapi.ChangeFilter{Path: path, Below: true}
				_, _ = q.Changes(t.Context(), filter, func(sourceapi.Change) {})
			}
			_ = q.Was(t.Context(), second(random.IntN(20)), hbasemodel.New(hbasemodel.Options{}))
			_, _ = q.Sessions(t.Context())
		}
		if log.Len() > 0 {
			t.Fatalf("seed %d: %s", seed, &log)
		}
	}
}

// damagedHistory writes a history and damages it.
func damagedHistory(t *testing.T, random *rand.Rand) (dir string) {
	t.Helper()
	dir = t.TempDir()
	paths := []znode.Path{"/", "", "hbase", "//", "/hbase", "/hbase/rs", "/hbase/rs/", "/hbase/master", "/hbase/rs/a,1,2", "/zookeeper", "/\x00"}
	tree := datatree.New()
	for first := znode.Zxid(0); first < 20; first += 5 {
		must(t, persistence.WriteArchiveSnapshot(dir, first, func(w io.Writer) (znode.Zxid, error) {
			return tree.Zxid, tree.Write(w)
		}))
		log, err := persistence.NewLog(dir, 0, first+1)
		must(t, err)
		for zxid := first + 1; zxid <= first+5; zxid++ {
			txn := &datatree.Txn{Session: znode.SessionID(random.IntN(3)), Request: int32(random.IntN(2)), Zxid: zxid, Time: second(int(zxid)).UnixMilli()}
			if random.IntN(20) == 0 {
				txn.Time = random.Int64() - random.Int64()
			}
			for range 1 + random.IntN(3) {
				kinds := []record.ChangeKind{record.ZnodeCreated, record.ZnodeCreated, record.ZnodeCreated, record.ZnodeDeleted, record.DataSet, record.ACLSet, record.SessionEnded}
				c := record.Change{Kind: kinds[random.IntN(len(kinds))], Path: paths[random.IntN(len(paths))], Data: []byte("PBUF"), ID: txn.Session}
				if c.Kind == record.ZnodeCreated && random.IntN(2) == 0 {
					c.Owner = znode.Owner(txn.Session)
				}
				txn.Add(c, int32(random.IntN(5)-2))
			}
			must(t, log.Write(txn.Append(nil)))
			tree.Apply(txn)
		}
		must(t, log.Close())
	}
	files, err := filepath.Glob(filepath.Join(dir, "version-2", "*"))
	must(t, err)
	for _, name := range files {
		switch random.IntN(6) {
		case 0, 1:
			must(t, os.Remove(name))
		case 2:
			text, err := os.ReadFile(name)
			must(t, err)
			must(t, os.WriteFile(name, text[:random.IntN(len(text))], 0o600))
		case 3:
			text, err := os.ReadFile(name)
			must(t, err)
			text[random.IntN(len(text))]++
			must(t, os.WriteFile(name, text, 0o600))
		default:
		}
	}
	return dir
}

// ZooKeeper may delete old files between two queries.
func TestPurgedMeanwhile(t *testing.T) {
	dir := historyWithGap(t)
	q, err := New(Options{Dir: dir})
	must(t, err)
	q.end, q.last = second(72), 12
	ask := func() (paths []string) {
		_, err := q.Changes(t.Context(), sourceapi.ChangeFilter{Path: "/", Below: true, Since: began},
			func(c sourceapi.Change) { paths = append(paths, c.After.Path) })
		must(t, err)
		return paths
	}
	before := ask()
	for _, old := range []string{"snapshot.0", "log.0"} {
		must(t, os.Remove(filepath.Join(dir, "version-2", old)))
	}
	if after := ask(); len(before) != 7 || strings.Join(after, " ") != "/11 /12" {
		t.Errorf("%q, and after the purge %q", before, after)
	}
}

// A query is retried if a file is deleted while it runs.
func TestDeletedWhileRead(t *testing.T) {
	dir, asked := historyWithGap(t), 0
	err := Options{Dir: dir}.read(t.Context(), func(r *reading) error {
		if asked++; asked == 1 {
			must(t, os.Remove(filepath.Join(dir, "version-2", "log.0")))
		}
		return r.files.ReadAfter(0, func(*datatree.Txn) bool { return true })
	})
	if asked != 2 || err == nil { // the second attempt reports the gap
		t.Errorf("asked %d times: %v", asked, err)
	}
}
