package sim

import (
	"math/rand/v2"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// roundTrip is how long a commit takes with Options.Distant.
const roundTrip = 40 * time.Millisecond

// distant makes every commit take about the same long time, so that the writer sends records early. The store applies
// some of them late in that time, when later ones have overtaken them. A few are applied only after a retry.
func distant(rng *rand.Rand, f memstore.Fault) memstore.Fault {
	var there time.Duration
	switch n := rng.IntN(100); {
	case n < 30:
		there = latency(rng, roundTrip)
	case n < 40 && f.Outcome == memstore.Answered:
		f.Outcome, f.Delay = memstore.Late, latency(rng, 3*roundTrip)
		return f
	}
	f.Before, f.After = f.Before+there, f.After+roundTrip-there
	return f
}
