package locate

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
)

// TestCacheAgainstAList: random splits, merges, moves and deaths, compared with a
// list of all regions that is searched from one end to the other.
func TestCacheAgainstAList(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := newCache(time.Hour, 1_000)
		live := map[payload.ServerName]struct{}{rs1: {}, rs2: {}}
		c.retain(func() map[payload.ServerName]struct{} { return live })
		var list []*Region // what is known, the newest last
		key := func(max int) string { return fmt.Sprintf("%02d", random.IntN(max)) }
		for step := range 200 {
			switch n := random.IntN(20); {
			case n == 0:
				dead := []payload.ServerName{rs1, rs2}[random.IntN(2)]
				c.retain(func() map[payload.ServerName]struct{} {
					return map[payload.ServerName]struct{}{cmp.Or(map[bool]payload.ServerName{true: rs2}[dead == rs1], rs1): {}}
				})
				c.retain(func() map[payload.ServerName]struct{} { return live })
				list = slices.DeleteFunc(list, func(r *Region) bool { return r.Server == dead })
			case n == 1:
				c.forget(t1)
				list = nil
			default:
				start, end := key(30), key(30)
				if start >= end {
					start, end = end, ""
				}
				if random.IntN(5) == 0 {
					start = ""
				}
				r := &Region{Table: t1, Start: []byte(start), End: []byte(end), Server: []payload.ServerName{rs1, rs2}[random.IntN(2)], ID: int64(step)}
				c.put(t1, []*Region{r}, time.Unix(0, 0), c.now(), false)
				list = slices.DeleteFunc(list, func(o *Region) bool {
					return (end == "" || string(o.Start) < end) && (len(o.End) == 0 || string(o.End) > start)
				})
				list = append(list, r)
			}
			row := []byte(key(32))
			var want *Region
			for _, r := range list {
				if r.Contains(row) {
					want = r
				}
			}
			if got, _, _ := c.get(t1, row, time.Unix(0, 0)); got != want {
				t.Fatalf("seed %d, step %d: row %s is in %+v, want %+v", seed, step, row, got, want)
			}
			if c.count() != len(list) {
				t.Fatalf("seed %d, step %d: %d regions, want %d", seed, step, c.count(), len(list))
			}
		}
	}
}

func TestCacheIsBounded(t *testing.T) {
	c := newCache(time.Hour, 3)
	c.retain(func() map[payload.ServerName]struct{} { return map[payload.ServerName]struct{}{rs1: {}} })
	for i := range 10 {
		table := payload.TableName{Qualifier: fmt.Sprint(i)}
		c.put(table, []*Region{{Table: table, Server: rs1}}, time.Time{}, c.now(), false)
		if n := c.count(); n < 1 || n > 3 {
			t.Errorf("%d regions", n)
		}
	}
}

// big is a Locator that knows a table of 10,000 regions, and some rows of it.
func big(t testing.TB) (*Locator, [][]byte) {
	s, _ := small(t)
	var rows []fakehbase.Region
	var keys [][]byte
	for i := range 10_000 {
		r := fakehbase.Region{Table: t1, ID: int64(i + 1), Server: rs1, State: "OPEN",
			Start: fmt.Sprintf("user%06d", i), End: fmt.Sprintf("user%06d", i+1)}
		keys = append(keys, []byte(r.Start+"-1"))
		rows = append(rows, r)
	}
	rows[0].Start = ""
	s.set(rows...)
	l := s.locator(Options{TTL: time.Hour})
	if all, err := l.Regions(t.Context(), t1); err != nil || len(all) != len(rows) {
		t.Fatal(len(all), err)
	}
	return l, keys
}

func TestHitsDoNotAllocate(t *testing.T) {
	l, keys := big(t)
	i := 0
	if n := testing.AllocsPerRun(1000, func() {
		at, err := l.Locate(t.Context(), t1, keys[i%len(keys)])
		if err != nil || !at.Cached {
			t.Fatalf("%+v %v", at, err)
		}
		i += 7
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkHit(b *testing.B) {
	l, keys := big(b)
	ctx := b.Context()
	b.ReportAllocs()
	for i := 0; b.Loop(); i += 7919 {
		if _, err := l.Locate(ctx, t1, keys[i%len(keys)]); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkHitParallel(b *testing.B) {
	l, keys := big(b)
	ctx := b.Context()
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for i := rand.IntN(len(keys)); pb.Next(); i += 7919 {
			if _, err := l.Locate(ctx, t1, keys[i%len(keys)]); err != nil {
				b.Error(err)
			}
		}
	})
}

// BenchmarkMiss asks a region server in this process over loopback.
func BenchmarkMiss(b *testing.B) {
	s, _ := small(b)
	l := s.locator(Options{TTL: -1})
	ctx := b.Context()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := l.Locate(ctx, t2, nil); err != nil {
			b.Fatal(err)
		}
	}
}
