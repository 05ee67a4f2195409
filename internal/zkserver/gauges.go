package zkserver

import (
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

// gauges is what the server measures of itself, beside what its parts count.
type gauges struct {
	batches  metrics.Distribution // writes in a batch
	away     outages
	lag      atomic.Int64 // nanoseconds
	answered atomic.Pointer[time.Time]
}

// heard notes that the store has answered.
func (g *gauges) heard() {
	now := time.Now()
	g.answered.Store(&now)
}

// silence is the time since then.
func (g *gauges) silence() time.Duration { return time.Since(*g.answered.Load()) }
