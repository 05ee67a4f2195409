package embedded

import (
	"math"
	"slices"
)

const (
	// history is how many samples old a revision must be to be dropped up to: the
	// watch in this process lags by milliseconds, and must never be cut. Samples,
	// not seconds: a process that stood still has not seen its watch move either.
	history = 3
	// minGrowth is how much a database grows at least before a compaction.
	minGrowth = 16 << 20 // bytes
	// A database that grows by more than busy bytes a sample has better things to do:
	// its history may grow to busyFactor times as much first. That is a few thousand
	// writes. The mean of the last samples counts, since a journal's writes come in bulk.
	busy       = 256 << 10
	busyFactor = 8
)

// growth decides when to compact, and up to where.
type growth struct {
	quota int64 // of the database file, in bytes

	revisions, sizes [history]int64 // the last samples, in a circle
	next             int
	least            int64 // bytes in use, since the last compaction or the start
	last             int64 // the last compaction; 0: none since the start
	quiet            bool  // it did not grow much during the last samples
}

func newGrowth(quota int64) growth { return growth{quota: quota, least: math.MaxInt64} }

// sample takes the current revision and the bytes in use, once a period. It
// returns whether to compact now, and up to which revision.
//
// Before the first compaction nobody knows how much of the database is history;
// then little growth is enough, or every restart could leave some more of it. But
// no growth is not: while a server starts and reads all keys, it writes none, and
// what it reads stays.
func (g *growth) sample(revision, inUse int64) (upTo int64, worth bool) {
	upTo = g.revisions[g.next]
	g.quiet = inUse-slices.Min(g.sizes[:]) <= history*busy
	g.revisions[g.next], g.sizes[g.next] = revision, inUse
	g.next = (g.next + 1) % history
	g.least = min(g.least, inUse)
	enough := int64(minGrowth)
	if g.last > 0 {
		enough = max(enough, g.least/2)
	}
	if !g.quiet {
		enough *= busyFactor
	}
	return upTo, upTo > g.last && inUse-g.least >= min(enough, g.quota/8)
}

// compacted notes that history up to revision is being dropped. The bytes in use
// fall from now on, for as long as that takes.
func (g *growth) compacted(revision int64) {
	g.last, g.least = revision, math.MaxInt64
}
