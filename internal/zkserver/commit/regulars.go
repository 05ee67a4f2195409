package commit

import (
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// chances is how often in a row a regular may be late before no record waits for it any more.
	chances = 4
	// maxRegulars limits the sessions that are remembered.
	maxRegulars = 10_000
)

// regulars remembers which sessions write again as soon as they have their answer. A record waits only for those, and
// not for a client that pauses or is far away.
type regulars map[znode.SessionID]regular

type regular struct {
	answered time.Time
	chances  int
}

// answer notes that writes are answered now, and returns how many writes their sessions should send within wait.
func (all regulars) answer(writes []*Write, now time.Time, wait time.Duration) (expected int) {
	if len(all) > maxRegulars {
		clear(all)
	}
	for _, w := range writes {
		r := all[w.Request.Session]
		switch {
		case r.answered.Equal(now): // the session's first write has decided
		case w.since.Sub(r.answered) <= wait:
			r = regular{now, chances}
		default:
			r = regular{now, max(r.chances-1, 0)}
		}
		all[w.Request.Session] = r
		expected += min(r.chances, 1)
	}
	return expected
}
