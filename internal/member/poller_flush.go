package member

import (
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// flushMemory is how long a round counts. That bridges a lost greeting or an election. A member that is cut off has
// still forgotten the slow disks before its limit of silence.
const flushMemory = timeouts.Silence / 2

// flush is what a round has found.
type flush struct {
	took time.Duration
	at   time.Time
}

// Flush returns the latest bootstrap.Handshake.QuorumFlush, or 0 if no recent round had one. It is quick.
func (p *Poller) Flush() time.Duration {
	if f := p.flush.Load(); f != nil && time.Since(f.at) < flushMemory {
		return f.took
	}
	return 0
}

func (p *Poller) noteFlush(took time.Duration) {
	if took > 0 {
		p.flush.Store(&flush{took, time.Now()})
	}
}
