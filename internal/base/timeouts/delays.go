package timeouts

import (
	"slices"
	"sync"
	"time"
)

const (
	// DelayWindow is how long a delay counts.
	DelayWindow = 4 * Silence
	// sampleInterval is the longest time between two measurements. Each measurement also represents that time.
	sampleInterval = time.Second
)

// Delays measures how much of the last DelayWindow something has been slow. The zero value is ready for use.
type Delays struct {
	mu    sync.Mutex
	spans []span // in order, and without overlaps
}

type span struct{ from, to time.Time }

// Observe records a wait that has just ended. One wait counts for half of Silence at most, because a single stall that
// is over predicts little about the future.
func (d *Delays) Observe(took time.Duration) {
	if took < Slow {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	next := span{now.Add(-min(took+sampleInterval, Silence/2)), now}
	d.spans = slices.DeleteFunc(d.spans, func(s span) bool { return now.Sub(s.to) > DelayWindow })
	if i := slices.IndexFunc(d.spans, func(s span) bool { return !s.to.Before(next.from) }); i >= 0 {
		if d.spans[i].from.Before(next.from) {
			next.from = d.spans[i].from
		}
		d.spans = d.spans[:i]
	}
	d.spans = append(d.spans, next)
}

// Total returns the length of the recent delays. No moment counts twice.
func (d *Delays) Total() (total time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	for _, s := range d.spans {
		total += min(now.Sub(s.from), DelayWindow) - min(now.Sub(s.to), DelayWindow)
	}
	return total
}
