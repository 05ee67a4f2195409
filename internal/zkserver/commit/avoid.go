package commit

import (
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
)

const (
	minAvoidInterval = 50 * time.Millisecond
	avoidInterval    = 10 * time.Second
	// avoidFactor keeps the time that writes wait for failing dials to about a tenth.
	avoidFactor = 10
)

// avoided names a writer to which this server does not forward for a while. The zero value names none.
//
// The term in which the writer failed is avoided for avoidInterval. Its later terms are avoided only briefly at first,
// because a connection also fails when its term has just ended. Two servers that take over at the same moment would
// otherwise avoid each other, and compete for the store.
type avoided struct {
	head     record.Head
	since    time.Time
	interval time.Duration // for later terms
}

// add records that the writer in h has failed, after a dial that cost the given time.
func (a *avoided) add(h record.Head, cost time.Duration) {
	*a = avoided{h, time.Now(), min(max(minAvoidInterval, 2*a.interval, avoidFactor*cost), avoidInterval)}
}

// covers reports whether the writer in h is avoided now.
func (a *avoided) covers(h record.Head) bool {
	switch {
	case h.Writer.ID != a.head.Writer.ID:
		return false
	case h.Term == a.head.Term:
		return time.Since(a.since) < avoidInterval
	}
	return time.Since(a.since) < a.interval
}
