package commit

import (
	"cmp"
	"time"
)

// minOverlap is the shortest commit that is worth overlapping. A shorter one mostly uses the CPU.
const minOverlap = 2 * time.Millisecond

// minSlowFlush is the shortest flush that is worth saving.
const minSlowFlush = 5 * time.Millisecond

// pace decides how soon a record may follow one that is still in flight.
//
// The fastest recent commit shows how long the network and the disk take. Records can spend that time side by side.
// Whatever a commit takes beyond that, it has spent in queues, and more records would only make those longer.
type pace struct {
	fastest, usual time.Duration
	flush          time.Duration // of the store's disk, or 0
}

// diskBound reports whether commits mostly wait for a disk. Records then gain nothing by overlapping, because etcd
// flushes one after the other.
func (p *pace) diskBound() bool { return p.flush >= max(minSlowFlush, p.fastest/2) }

// observe takes the duration of a commit into account.
func (p *pace) observe(took time.Duration) {
	p.usual, p.fastest = cmp.Or(p.usual, took), cmp.Or(p.fastest, took)
	p.usual += (took - p.usual) / 8
	p.fastest = min(took, p.fastest+(took-p.fastest)/1024)
}

// gap returns the least time between two records, and whether they should overlap at all. The gap also makes it rare
// for a record to overtake its predecessor on the way into raft.
func (p *pace) gap() (gap time.Duration, overlap bool) {
	gap = max((p.usual-p.fastest)*3/2, p.usual/maxFlights)
	return gap, p.fastest >= minOverlap && gap < p.usual && !p.diskBound()
}
