package replica_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// perBatch is the number of requests in the records that are measured.
const perBatch = 256

// stored100 returns the stored keys of a tree with n znodes of 100 bytes under one parent.
func stored100(tb testing.TB, n int) []store.KV {
	image, err := replica.ReadFormat1(func(each func(store.KV) error) (store.Revision, error) {
		node := record.AppendNode(nil, record.Node{Data: make([]byte, 100), ACL: znode.OpenACL, Czxid: 1 << 40, Mzxid: 1 << 40, Ctime: 1 << 41, Mtime: 1 << 41})
		put := func(p znode.Path) {
			if err := each(store.KV{Key: store.Key(record.NodeKey(p)), Value: node, ModRevision: 1}); err != nil {
				tb.Fatal(err)
			}
		}
		put("/")
		put("/p")
		for i := range n {
			put(path100(i))
		}
		return 1, nil
	}, zerolog.Nop())
	if err != nil {
		tb.Fatal(err)
	}
	var all []store.KV
	for op := range image.Pages() {
		all = append(all, store.KV{Key: op.Key, Value: op.Value, ModRevision: 1})
	}
	for _, op := range image.First(time.Unix(1, 0), 0) {
		all = append(all, store.KV{Key: op.Key, Value: op.Value, ModRevision: 1})
	}
	slices.SortFunc(all, func(a, b store.KV) int { return compareKeys(a.Key, b.Key) })
	return all
}

func compareKeys(a, b store.Key) int {
	if a < b {
		return -1
	}
	return 1
}

// load100 fills a replica with such a tree, as a restart does.
func load100(tb testing.TB, stored []store.KV) *replica.Replica {
	r := replica.New(zerolog.Nop(), replica.Hooks{})
	if err := r.Load(func(each func(store.KV) error) (store.Revision, error) {
		for _, kv := range stored {
			if err := each(kv); err != nil {
				return 0, err
			}
		}
		return 1, nil
	}); err != nil {
		tb.Fatal(err)
	}
	return r
}

func path100(i int) znode.Path { return znode.Path(fmt.Sprintf("/p/%010d", i)) }

// maker builds records whose changes are all of one kind.
type maker struct{ head record.Head }

func newMaker(r *replica.Replica) *maker {
	m := &maker{}
	r.View(func(v *replica.View) { m.head, _ = v.Head() })
	return m
}

func (m *maker) record(kind record.ChangeKind, paths []znode.Path) *record.Record {
	rec := &record.Record{Before: m.head.Zxid, Txns: make([]record.Txn, len(paths))}
	for i, p := range paths {
		c := record.Change{Kind: kind, Path: p}
		if kind != record.ZnodeDeleted {
			c.Data, c.ACL = make([]byte, 100), znode.OpenACL
		}
		rec.Txns[i].Changes = []record.Change{c}
	}
	m.head.Zxid += znode.Zxid(len(paths))
	rec.Head = m.head
	return rec
}

func apply(r *replica.Replica, rec *record.Record) {
	if err := r.Apply(store.Change{}, rec, func(int, []*tree.Node) {}); err != nil {
		panic(err)
	}
}

// BenchmarkApply applies records that change children of one large parent. Each op is one record.
func BenchmarkApply(b *testing.B) {
	const znodes, group = 100_000, 50
	stored := stored100(b, znodes)
	for _, kind := range []string{"set", "create and delete"} {
		b.Run(kind, func(b *testing.B) {
			r := load100(b, stored)
			m := newMaker(r)
			rnd := rand.New(rand.NewPCG(1, 2))
			prepare := func() (all []*record.Record) {
				for range group {
					paths := make([]znode.Path, perBatch)
					from := rnd.IntN(znodes/perBatch) * perBatch
					for i := range paths {
						if paths[i] = path100(from + i); kind != "set" {
							paths[i] += "x"
						}
					}
					if kind == "set" {
						all = append(all, m.record(record.DataSet, paths))
					} else {
						all = append(all, m.record(record.ZnodeCreated, paths), m.record(record.ZnodeDeleted, paths))
					}
				}
				return all
			}
			b.ReportAllocs()
			b.ResetTimer()
			for n := 0; n < b.N; {
				b.StopTimer()
				all := prepare()
				b.StartTimer()
				for _, rec := range all {
					apply(r, rec)
					n++
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*perBatch), "ns/request")
		})
	}
}

// BenchmarkLoad loads many znodes. Each op is one znode.
func BenchmarkLoad(b *testing.B) {
	stored := stored100(b, b.N)
	b.ReportAllocs()
	b.ResetTimer()
	load100(b, stored)
}

// Apply allocates only the new state of each znode, and the structures that grow with the tree.
func TestApplyAllocatesLittle(t *testing.T) {
	const runs, znodes = 20, 10_000
	r := load100(t, stored100(t, znodes))
	m := newMaker(r)
	var paths, fresh [perBatch]znode.Path
	for i := range paths {
		paths[i], fresh[i] = path100(i*7), path100(i*7)+"x"
	}
	measure := func(what string, most float64, kinds []record.ChangeKind, paths []znode.Path) {
		var all []*record.Record
		for range runs + 2 {
			for _, kind := range kinds {
				all = append(all, m.record(kind, paths))
			}
		}
		next := func() {
			for range kinds {
				apply(r, all[0])
				all = all[1:]
			}
		}
		next() // grow the buffers that are reused between records
		if n := testing.AllocsPerRun(runs, next); n > most {
			t.Errorf("%s: %v allocations for %d requests, at most %v are meant", what, n, perBatch, most)
		}
	}
	measure("set", perBatch+5, []record.ChangeKind{record.DataSet}, paths[:])
	// The tree.Node, its node, and two new states of its parent.
	measure("create and delete", 4*perBatch+100, []record.ChangeKind{record.ZnodeCreated, record.ZnodeDeleted}, fresh[:])
}

// perZnode returns the memory used per znode in a tree of n znodes with 100 bytes of data each.
func perZnode(tb testing.TB, n int) float64 {
	heap := func() float64 {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	stored := stored100(tb, n)
	before := heap()
	r := load100(tb, stored)
	per := (heap() - before) / float64(n)
	runtime.KeepAlive(stored)
	runtime.KeepAlive(r)
	return per
}

func TestMemoryPerZnode(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	if per := perZnode(t, 100_000); per > 400 {
		t.Errorf("a znode with 100 bytes of data takes %.0f bytes", per)
	}
}

func BenchmarkMemory(b *testing.B) {
	for _, n := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				b.ReportMetric(perZnode(b, n), "bytes/znode")
			}
		})
	}
}
