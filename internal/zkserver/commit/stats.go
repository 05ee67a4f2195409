package commit

import "sync/atomic"

// Stats counts what a Committer did since New.
type Stats struct {
	// Batches were committed, with Writes in them, those included that changed
	// nothing.
	Batches, Writes uint64
	// Conflicts are batches planned again because another server had written,
	// Retries transactions sent again because the store had not answered.
	Conflicts, Retries uint64
	// Unknown are the batches whose outcome is not known, Failed the writes
	// that ended with an Err for whatever reason.
	Unknown, Failed uint64
	// Forwarded are the writes that another process did, Relayed those that this
	// one did for others; they are not among Writes, or are.
	Forwarded, Relayed uint64
	// Queued are the writes in the queue now.
	Queued int
}

type counts struct {
	batches, writes, conflicts, retries, unknown, failed, forwarded, relayed atomic.Uint64
}

// Stats returns the counts.
func (c *Committer) Stats() Stats {
	return Stats{
		Batches: c.counts.batches.Load(), Writes: c.counts.writes.Load(),
		Conflicts: c.counts.conflicts.Load(), Retries: c.counts.retries.Load(),
		Unknown: c.counts.unknown.Load(), Failed: c.counts.failed.Load(),
		Forwarded: c.counts.forwarded.Load(), Relayed: c.counts.relayed.Load(),
		Queued: c.queue.len(),
	}
}
