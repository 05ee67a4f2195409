package commit

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file decides when the next record is sent: before its predecessor is stored, right after that, or once the
// clients that were just answered have written again.

const (
	// minDistance is the shortest round trip at which records overlap. Below it, a commit mostly uses the CPU.
	minDistance = 1500 * time.Microsecond
	// minSlowFlush is the shortest flush that is worth avoiding by waiting for more writes.
	minSlowFlush = 5 * time.Millisecond
	// minTurnaround is the least time that clients get to write again, unless a commit takes less. After a long commit
	// they get the commit's duration divided by turnaroundShare, because the members then learn of it at different
	// times.
	minTurnaround   = 5 * time.Millisecond
	turnaroundShare = 8
	// manyWrites is the number of writes above which they cost much more CPU than the record that carries them.
	manyWrites = 256
)

// pace holds the times that decide when the next record is sent.
type pace struct {
	fastest, average, last time.Duration // the durations of recent commits
	flush                  time.Duration // of the store's disk, or 0 if it is unknown
	distance               time.Duration // the round trip to a majority of the members, or 0 if it is unknown
}

// sendTiming determines when the next record is sent. The zero value means as soon as its predecessor is stored.
type sendTiming struct {
	// overlap, if it is not 0, lets the record follow that long after its predecessor was sent.
	overlap time.Duration
	// wait is how long the record may wait for the clients that its predecessor has answered.
	wait time.Duration
}

// next decides when the next record is sent. writes is the number of writes that are in flight or waiting. preferred
// means that this server is next to the store's leader, and hurry that no more writes can or may join the record.
//
// If commits mostly wait for the network, records overlap. They are sent a gap apart, which grows with the time that
// commits spend in queues. The gap also makes it rare for a record to overtake its predecessor.
//
// Otherwise a record costs CPU and a flush, however few writes it has. So it waits for the clients that are about to
// write again. Without that wait, the clients form two groups, and each waits for the other's commit and then for its
// own. With more than manyWrites, two groups are faster, because one is answered while the other is committed.
func (p pace) next(writes int, preferred, hurry bool) sendTiming {
	far := cmp.Or(p.distance, p.fastest) >= minDistance
	slowDisk := p.flush >= max(minSlowFlush, p.fastest/2) // etcd flushes one record after the other
	gap := max((p.average-p.fastest)*3/2, p.average/maxFlights)
	overlaps := preferred && far && !slowDisk
	switch {
	case overlaps && gap < p.average:
		return sendTiming{overlap: gap}
	case overlaps, hurry, writes > manyWrites && !slowDisk:
		return sendTiming{}
	}
	return sendTiming{wait: min(p.average, max(minTurnaround, min(p.average, p.last, time.Second)/turnaroundShare))}
}

// observe takes the duration of a commit into account.
func (p *pace) observe(took time.Duration) {
	p.average, p.fastest, p.last = cmp.Or(p.average, took), cmp.Or(p.fastest, took), took
	p.average += (took - p.average) / 8
	p.fastest = min(took, p.fastest+(took-p.fastest)/1024)
}

const (
	// maxMisses is how many times in a row a busy session may be late before records stop waiting for it.
	maxMisses = 4
	// maxBusySessions limits the sessions that are remembered.
	maxBusySessions = 10_000
)

// busySessions remembers which sessions write again as soon as they have their answer. A record waits only for those,
// and not for a client that pauses or is far away.
type busySessions map[znode.SessionID]busySession

type busySession struct {
	answeredAt time.Time
	missesLeft int
}

// recordAnswers records that writes are being answered now, and returns how many writes their sessions should send
// within wait.
func (all busySessions) recordAnswers(writes []*Write, now time.Time, wait time.Duration) (expected int) {
	if len(all) > maxBusySessions {
		clear(all)
	}
	for _, w := range writes {
		r := all[w.Request.Session]
		switch {
		case r.answeredAt.Equal(now): // already decided by the session's first write in this batch
		case w.submittedAt.Sub(r.answeredAt) <= wait:
			r = busySession{now, maxMisses}
		default:
			r = busySession{now, max(r.missesLeft-1, 0)}
		}
		all[w.Request.Session] = r
		expected += min(r.missesLeft, 1)
	}
	return expected
}
