package embedded

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

const mib = 1 << 20

// Each case checks when a compaction is due, and up to which revision.
func TestCompactionIsDueOnlyAfterEnoughGrowth(t *testing.T) {
	type step struct {
		revision, inUse int64 // MiB
		upTo            int64 // 0: no compaction
	}
	for name, c := range map[string]struct {
		quota int64 // MiB
		steps []step
	}{
		"at rest": {8192, []step{{100, 500, 0}, {100, 500, 0}, {100, 500, 0}, {100, 500, 0},
			{100, 500, 0}, {100, 500, 0}}},
		"too little": {8192, []step{{1, 1, 0}, {2, 16, 0}, {3, 16, 0}, {4, 16, 0}, {5, 16, 0},
			{6, 16, 0}}},
		"no history that is old":    {8192, []step{{1, 1, 0}, {2, 200, 0}, {3, 200, 0}, {4, 200, 1}}},
		"little is enough at first": {8192, []step{{1, 500, 0}, {2, 516, 0}, {3, 516, 0}, {4, 516, 0}, {5, 516, 2}}},
		"then half": {8192, []step{
			{1, 100, 0}, {2, 120, 0}, {3, 120, 0}, {4, 120, 0}, {5, 120, 2}, {6, 100, 0},
			{7, 149, 0}, {8, 149, 0}, {9, 149, 0}, {10, 149, 0}, {11, 150, 0}, {12, 150, 0}, {13, 150, 0},
			{14, 150, 11},
		}},
		"measured from the least": {8192, []step{
			{1, 0, 0}, {2, 100, 0}, {3, 100, 0}, {4, 100, 0}, {5, 100, 2}, {6, 80, 0}, {7, 60, 0}, {8, 90, 0},
			{9, 90, 0}, {10, 90, 0}, {11, 90, 8},
		}},
		"nothing new to drop": {8192, []step{{1, 0, 0}, {1, 10, 0}, {1, 10, 0}, {1, 200, 1}, {1, 200, 0},
			{1, 300, 0}, {1, 400, 0}}},
		"sooner when space is scarce": {800, []step{{1, 400, 0}, {2, 416, 0}, {3, 416, 0}, {4, 416, 0}, {5, 416, 2},
			{6, 400, 0}, {7, 499, 0}, {8, 500, 5}}},
		"not while it is busy": {8192, []step{{1, 100, 0}, {2, 130, 0}, {3, 131, 0}, {4, 131, 0}, {5, 132, 0},
			{6, 132, 0}, {7, 132, 0}, {8, 132, 5}}},
		"unless there is much":         {8192, []step{{1, 100, 0}, {2, 150, 0}, {3, 200, 0}, {4, 227, 0}, {5, 240, 2}}},
		"a quota smaller than garbage": {16, []step{{1, 4, 0}, {2, 4, 0}, {3, 5, 0}, {4, 6, 1}}},
	} {
		g := newGrowth(c.quota * mib)
		for i, s := range c.steps {
			upTo, worth := g.sample(s.revision, s.inUse*mib)
			if worth != (s.upTo > 0) || worth && upTo != s.upTo {
				t.Errorf("%s, step %d: %t up to %d, want %d", name, i, worth, upTo, s.upTo)
			}
			if worth {
				g.compacted(upTo)
			}
		}
	}
}

// bareEtcd starts the etcd of a single server, without its maintenance.
func bareEtcd(t *testing.T) *Server {
	t.Helper()
	e, err := Start(Config{Dir: t.TempDir(), Quota: 128 * mib, Journal: true, UnsafeNoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	<-e.server.ReadyNotify()
	return e
}

// Compaction drops old history, and keeps the data and the history of the last few samples.
func TestCompactionKeepsTheRecentHistory(t *testing.T) {
	e := bareEtcd(t)
	c := NewMaintenance(e, Others{}, 0, zerolog.Nop())

	var revisions []int64 // at each sample
	for range 2 + 2*history {
		for range 8 {
			resp, err := e.server.Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: make([]byte, mib)})
			if err != nil {
				t.Fatal(err)
			}
			revisions = append(revisions, resp.Header.Revision)
		}
		e.server.Backend().ForceCommit() // which counts the bytes in use
		c.compactIfDue(t.Context())
	}
	if c.growth.last == 0 {
		t.Fatal("it has not compacted")
	}
	read := func(revision int64) error {
		_, err := e.server.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Revision: revision})
		return err
	}
	if err := read(c.growth.last - 1); !errors.Is(err, mvcc.ErrCompacted) {
		t.Errorf("before revision %d: %v", c.growth.last, err)
	}
	for _, revision := range revisions[len(revisions)-8*history:] {
		if err := read(revision); err != nil {
			t.Errorf("revision %d of %v, of which %d was compacted: %v", revision, revisions, c.growth.last, err)
		}
	}

	// A failed compaction is logged, unless the server is stopping.
	var logged strings.Builder
	c.log = zerolog.New(&logged)
	e.server.Stop()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if c.compact(ctx, c.growth.last+1, false) || logged.Len() > 0 {
		t.Errorf("while it is stopped: %q", logged.String())
	}
	if c.compact(t.Context(), c.growth.last+1, false) || logged.Len() == 0 {
		t.Error("it compacted an etcd that is gone, or did not say that it could not")
	}
}

// TestCompactionTakesShortSteps checks the size of a step, during which etcd accepts no writes. Each step ends with a
// commit. With a journal, a thousand keys may hold hundreds of megabytes.
func TestCompactionTakesShortSteps(t *testing.T) {
	const keys, perStep = 1000, 100
	e := bareEtcd(t)
	for range keys {
		if _, err := e.server.Put(t.Context(), &pb.PutRequest{Key: []byte("k")}); err != nil {
			t.Fatal(err)
		}
	}
	database := e.server.Backend().(interface{ Commits() int64 })
	before := database.Commits()
	if _, err := e.server.Compact(t.Context(),
		&pb.CompactionRequest{Revision: e.server.KV().Rev(), Physical: true}); err != nil {
		t.Fatal(err)
	}
	if steps := database.Commits() - before; steps < keys/perStep {
		t.Errorf("%d keys were dropped in %d steps", keys, steps)
	}
}
