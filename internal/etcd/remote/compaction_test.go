package remote

import (
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/hbase/membership"
)

// filling simulates an etcd with a quota of 1,000 bytes.
type filling struct {
	current int64   // the bytes that no compaction frees
	sizes   []int64 // of each revision
	oldest  int     // how many of them are compacted
	growth  growth
	// kept holds the bytes of history that each of hquorum's compactions has left.
	kept []int64
	peak int64
}

func (f *filling) history() (bytes int64) {
	for _, size := range f.sizes[f.oldest:] {
		bytes += size
	}
	return bytes
}

// write adds revisions of a size, and lets hquorum look once.
func (f *filling) write(revisions int, size int64) {
	f.sizes = append(f.sizes, slices.Repeat([]int64{size}, revisions)...)
	d, due := membership.Database{InUse: f.current + f.history(), Quota: 1000}, false
	f.peak = max(f.peak, d.InUse)
	if f.growth, due = f.growth.next(int64(len(f.sizes)), d); due {
		f.oldest, f.growth = max(f.oldest, int(f.growth.middle)), growth{}
		f.kept = append(f.kept, f.history())
	}
}

func TestCompactionKeepsTheNewerPart(t *testing.T) {
	for name, c := range map[string]struct {
		current   int64
		before    func(*filling)
		wantPeak  int64
		wantFirst int64 // the least that the first compaction keeps
	}{
		"steady writes":             {0, func(*filling) {}, 510, 240},
		"over half at the start":    {0, func(f *filling) { f.write(600, 1) }, 600, 300},
		"many small writes first":   {0, func(f *filling) { f.write(10_000, 0) }, 510, 240},
		"a burst between two looks": {0, func(f *filling) { f.write(10, 1); f.write(70, 10) }, 710, 350},
		"much current data":         {600, func(f *filling) { f.write(10, 1) }, 790, 1},
	} {
		f := &filling{current: c.current, growth: growth{revision: 1}}
		c.before(f)
		for range 1000 {
			f.write(1, 5)
		}
		if f.peak > c.wantPeak || len(f.kept) == 0 || f.kept[0] < c.wantFirst || slices.Min(f.kept[1:]) < 40 {
			t.Errorf("%s: got a peak of %d, and compactions that kept %v; want at most %d, and at least %d and then 40",
				name, f.peak, f.kept, c.wantPeak, c.wantFirst)
		}
	}
}

func TestCompactionLeavesAloneWhatIsCompactedInTime(t *testing.T) {
	for _, c := range []struct{ current, retained int }{{0, 490}, {600, 90}, {900, 20}} {
		f := &filling{current: int64(c.current)}
		for range 2000 {
			f.oldest = max(len(f.sizes)-c.retained, 0)
			f.write(1, 1)
		}
		if len(f.kept) > 0 {
			t.Errorf("%+v: got %d compactions; want none", c, len(f.kept))
		}
	}
}
