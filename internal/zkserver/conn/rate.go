package conn

import (
	"cmp"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

// errRate: sessions are asked for too fast.
var errRate = refuse("too many connections at a time", "raise --connection-throttle-tokens or --connection-throttle-fill-count")

// bucket is the state of a Rate (class BlueThrottle).
type bucket struct {
	Rate
	deficits metrics.Distribution

	mu     sync.Mutex
	tokens int
	filled time.Time
	frozen time.Time
	drop   float64 // the chance
}

func newBucket(r Rate, now time.Time) *bucket {
	r.FillCount = cmp.Or(r.FillCount, 1)
	r.FillTime = cmp.Or(r.FillTime, time.Millisecond)
	r.DropIncrease = cmp.Or(r.DropIncrease, 0.02)
	r.DropDecrease = cmp.Or(r.DropDecrease, 0.002)
	return &bucket{Rate: r, tokens: r.Tokens, filled: now, frozen: now}
}

// take takes a token, if there is one.
func (b *bucket) take(now time.Time) bool {
	if b.Tokens == 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if since := now.Sub(b.filled); since > b.FillTime {
		fills := float64(since) / float64(b.FillTime) * float64(b.FillCount)
		b.tokens = int(min(float64(b.tokens)+fills, float64(b.Tokens)))
		b.filled = now
	}
	if b.Freeze > 0 && b.unlucky(now) || b.tokens == 0 {
		return false
	}
	b.tokens--
	b.deficits.Observe(int64(b.Tokens - b.tokens))
	return true
}

func (b *bucket) unlucky(now time.Time) bool {
	lacks := b.Tokens - b.tokens
	if now.Sub(b.frozen) > b.Freeze {
		switch {
		case b.tokens == 0 && b.drop < 1:
			b.drop = min(b.drop+b.DropIncrease, 1)
		case float64(lacks) <= float64(b.Tokens)*b.DecreaseRatio && b.drop > 0:
			b.drop = max(b.drop-b.DropDecrease, 0)
		}
		b.frozen = now
	}
	return rand.Float64() < b.drop
}

// chance is that by which a connection is refused at random.
func (b *bucket) chance() float64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.drop
}
