package commit

import (
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
)

const (
	// flushesPerWrite is how many flushes a write may take when nothing is wrong: another record's, its own, and one
	// for the difference between the members' disks.
	flushesPerWrite = 3
	// lingerShare is the part of a flush for which a batch waits for more writes.
	lingerShare = 8
)

// FollowDisk tells the Committer that the store is on this machine. flush returns the usual duration of a flush there,
// and must return quickly.
func (c *Committer) FollowDisk(flush func() time.Duration) { c.disk.Store(&flush) }

// flushTime returns the usual duration of a flush, or 0 if it is unknown.
func (c *Committer) flushTime() time.Duration {
	if flush := c.disk.Load(); flush != nil {
		return (*flush)()
	}
	return 0
}

// stretch lengthens a timeout to what a write takes on this server's disk. Each repetition would cost another flush.
func (c *Committer) stretch(timeout time.Duration) time.Duration {
	return min(max(timeout, flushesPerWrite*c.flushTime()), patience.Silence/2)
}

// linger waits briefly until n writes are waiting. A client that has just got its answer often writes again at once. If
// it misses the next batch, it waits for two flushes instead of one.
func (c *Committer) linger(n int) {
	timeout := time.After(min(c.pace.flush, c.lastCommit, time.Second) / lingerShare)
	for {
		open := c.takeWaiting(n - len(c.waiting))
		if !open || len(c.waiting) >= n {
			return
		}
		select {
		case <-c.queue.awake:
		case <-timeout:
			return
		}
	}
}
