package commit

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// minDistance is the shortest round trip at which records overlap. Below it, a commit mostly uses the CPU.
	minDistance = 1500 * time.Microsecond
	// minSlowFlush is the shortest flush that is worth saving.
	minSlowFlush = 5 * time.Millisecond
	// minTurnaround is the least time that clients get to write again, unless a commit takes less. It grows to one
	// turnaroundShare of a long commit, because the members then learn of it at different times.
	minTurnaround   = 5 * time.Millisecond
	turnaroundShare = 8
	// crowd is the number of writes that cost much more CPU than their record.
	crowd = 256
)

// pace holds the times that decide when the next record is sent.
type pace struct {
	fastest, usual, last time.Duration // of the recent commits
	flush                time.Duration // of the store's disk, or 0 if it is unknown
	distance             time.Duration // the round trip to a majority of the members, or 0 if it is unknown
}

// step says when the next record is sent. The zero value means as soon as its predecessor is stored.
type step struct {
	// overlap, if it is not 0, lets the record follow that long after its predecessor was sent.
	overlap time.Duration
	// wait is how long the record may wait for the clients that its predecessor has answered.
	wait time.Duration
}

// next is the rule. writes counts those in flight and those that wait. leads says that this server is next to the
// store's leader, and hurry that more writes cannot or must not join the record.
//
// Where commits mostly wait for the network, records spend that time side by side. They keep a gap, which grows with
// the time that commits spend in queues. The gap also makes it rare for a record to overtake its predecessor.
//
// Everywhere else a record costs CPU and a flush, however few writes it has. So it waits for the clients that are
// about to write again. Without that, they form two groups, and each waits for the other's commit and then for its own.
// A crowd is better off in two groups, because one is answered while the other is committed.
func (p pace) next(writes int, leads, hurry bool) step {
	far := cmp.Or(p.distance, p.fastest) >= minDistance
	slowDisk := p.flush >= max(minSlowFlush, p.fastest/2) // etcd flushes one record after the other
	gap := max((p.usual-p.fastest)*3/2, p.usual/maxFlights)
	overlaps := leads && far && !slowDisk
	switch {
	case overlaps && gap < p.usual:
		return step{overlap: gap}
	case overlaps, hurry, writes > crowd && !slowDisk:
		return step{}
	}
	return step{wait: min(p.usual, max(minTurnaround, min(p.usual, p.last, time.Second)/turnaroundShare))}
}

// observe takes the duration of a commit into account.
func (p *pace) observe(took time.Duration) {
	p.usual, p.fastest, p.last = cmp.Or(p.usual, took), cmp.Or(p.fastest, took), took
	p.usual += (took - p.usual) / 8
	p.fastest = min(took, p.fastest+(took-p.fastest)/1024)
}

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
