package metrics

import (
	"math"
	"math/bits"
	"slices"
	"sync"
	"time"
)

const (
	// parts is into how many equal buckets each doubling of the value is cut; values
	// below it have a bucket each.
	parts, partBits = 8, 3
	// octaves is how many doublings there are: 2^44 ns are nearly five hours. What is
	// larger falls into the last bucket.
	octaves = 44
	buckets = parts * (octaves - partBits + 1)
)

// Recent is how far back a quantile looks at least, if there was that much; it looks
// back at most twice as far, or to the Snapshot before the last.
const Recent = time.Minute

// Distribution is what was measured. Its zero value is empty.
type Distribution struct {
	mu     sync.Mutex
	count  uint64
	sum    float64
	min    int64
	max    int64
	all    [buckets]uint64
	before [buckets]uint64 // all at the time of turned
	older  [buckets]uint64 // all a turn earlier
	turned time.Time
}

// Observe notes a value.
func (d *Distribution) Observe(v int64) { d.ObserveN(v, 1) }

// ObserveN notes a value that was measured n times. One below 0 counts as 0.
func (d *Distribution) ObserveN(v int64, n uint64) {
	v = max(v, 0)
	d.mu.Lock()
	if d.count == 0 || v < d.min {
		d.min = v
	}
	d.max = max(d.max, v)
	d.count += n
	d.sum += float64(v) * float64(n)
	d.all[bucket(v)] += n
	d.mu.Unlock()
}

// Snapshot returns what was measured until now. now moves on what counts as recent.
func (d *Distribution) Snapshot(now time.Time) Snapshot {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.Sub(d.turned) >= Recent {
		d.older, d.before, d.turned = d.before, d.all, now
	}
	s := Snapshot{Count: d.count, Sum: d.sum, Min: d.min, Max: d.max, all: slices.Clone(d.all[:]), recent: slices.Clone(d.all[:])}
	for i, n := range d.older {
		s.recent[i] -= n
	}
	return s
}

// Snapshot is a Distribution at a time.
type Snapshot struct {
	Count       uint64
	Sum         float64
	Min, Max    int64 // 0 if there were none
	all, recent []uint64
}

// Quantile returns the value that a share q (0 to 1) of the recent measurements did
// not exceed, NaN if there were none.
func (s Snapshot) Quantile(q float64) float64 {
	var total uint64
	for _, n := range s.recent {
		total += n
	}
	if total == 0 {
		return math.NaN()
	}
	rank := max(uint64(math.Ceil(q*float64(total))), 1)
	for i, n := range s.recent {
		if n >= rank {
			low, high := bounds(i)
			return float64(low+high) / 2
		}
		rank -= n
	}
	return math.NaN() // a q above 1
}

// AtMost returns how many measurements, since the start, were below 2^exponent: a
// bucket of a histogram.
func (s Snapshot) AtMost(exponent int) (n uint64) {
	for i, m := range s.all {
		if _, high := bounds(i); high >= 1<<exponent {
			break
		}
		n += m
	}
	return n
}

// bucket is where a value is counted.
func bucket(v int64) int {
	if v < parts {
		return int(v)
	}
	octave := bits.Len64(uint64(v)) - 1
	part := int(v>>(octave-partBits)) & (parts - 1)
	return min((octave-partBits+1)*parts+part, buckets-1)
}

// bounds are the smallest and the largest value of a bucket.
func bounds(i int) (low, high int64) {
	if i < parts {
		return int64(i), int64(i)
	}
	octave := i/parts + partBits - 1
	width := int64(1) << (octave - partBits)
	low = int64(1)<<octave + int64(i%parts)*width
	return low, low + width - 1
}
