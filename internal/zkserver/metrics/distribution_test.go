package metrics

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestBucketsCoverAllValues(t *testing.T) {
	next := int64(0)
	for i := range buckets {
		low, high := bounds(i)
		if low != next || high < low || bucket(low) != i || bucket(high) != i {
			t.Fatalf("bucket %d: %d to %d, which are in %d and %d; want it to start at %d", i, low, high, bucket(low), bucket(high), next)
		}
		next = high + 1
	}
	if next != 1<<octaves {
		t.Errorf("the last bucket ends at %d", next)
	}
	if got := bucket(math.MaxInt64); got != buckets-1 {
		t.Errorf("the largest value is in bucket %d", got)
	}
}

func TestQuantiles(t *testing.T) {
	var d Distribution
	if q := d.Snapshot(start).Quantile(0.5); !math.IsNaN(q) {
		t.Errorf("of nothing: %v", q)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	var values []int64
	var sum float64
	for range 10_000 {
		v := int64(rng.ExpFloat64() * 1e6)
		values, sum = append(values, v), sum+float64(v)
		d.Observe(v)
	}
	slices.Sort(values)
	s := d.Snapshot(start)
	if s.Count != 10_000 || s.Sum != sum || s.Min != values[0] || s.Max != values[len(values)-1] {
		t.Errorf("%d measurements of %v from %d to %d, want %v", s.Count, s.Sum, s.Min, s.Max, sum)
	}
	for _, q := range []float64{0, 0.5, 0.9, 0.99, 1} {
		want := float64(values[max(int(math.Ceil(q*10_000))-1, 0)])
		if got := s.Quantile(q); math.Abs(got-want) > want/8+1 {
			t.Errorf("quantile %v: %v, want about %v", q, got, want)
		}
	}
	for _, exponent := range []int{3, 10, 20, 30} {
		below, _ := slices.BinarySearch(values, 1<<exponent)
		if got := s.AtMost(exponent); got != uint64(below) {
			t.Errorf("below 2^%d: %d, want %d", exponent, got, below)
		}
	}
}

// What was measured long ago counts, but not for quantiles.
func TestRecent(t *testing.T) {
	var d Distribution
	now := start
	d.ObserveN(1000, 5)
	d.Snapshot(now)
	d.Observe(-3) // counts as 0
	now = now.Add(Recent / 2)
	if q := d.Snapshot(now).Quantile(0.5); q < 900 || q > 1100 {
		t.Errorf("half a minute later: %v", q)
	}
	now = now.Add(Recent)
	if q := d.Snapshot(now).Quantile(0.99); q != 0 {
		t.Errorf("a turn later: %v", q)
	}
	now = now.Add(Recent)
	d.Observe(2)
	s := d.Snapshot(now)
	if q := s.Quantile(0.99); q != 2 {
		t.Errorf("after two turns: %v", q)
	}
	if s.Count != 7 || s.Sum != 5002 {
		t.Errorf("%d measurements of %v", s.Count, s.Sum)
	}
}

func TestObserveAllocatesNothing(t *testing.T) {
	var d Distribution
	if n := testing.AllocsPerRun(100, func() { d.Observe(12345) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkObserve(b *testing.B) {
	var d Distribution
	for i := range b.N {
		d.Observe(int64(i))
	}
}
