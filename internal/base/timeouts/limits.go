// Package timeouts defines how long a server waits for a response, and when a disk or a member counts as slow or hung.
// It also has the helpers for waiting: an interruptible sleep, hedged requests, and a watermark.
//
// A closed connection or a refused port proves a failure, so a server acts on it at once. Silence proves nothing, so
// one limit applies to every kind of silence, and a late response still counts. Everything here is safe for concurrent
// use.
package timeouts

import "time"

// Limits holds the durations that decide whether a server serves. A test checks the following inequalities, with
// and without Slack.
//
// Safety rests on these:
//
//	Stale ≤ 2 ticks           the guarantee on reads
//	0 < Margin                a server stops answering before the others can consider it dead
//	Stale ≤ Lease - Margin    so it has stopped answering reads by then, too
//
// These keep a slow server from being taken for a dead one. The last two need at least the default tick.
//
//	Slack ≤ 10 ticks          slow disks never hold a client forever
//	Stale < Silence           a server holds its clients before it disconnects them
//	Silence ≤ Request         a single request does not give up before the server does
//	2 × Election ≤ Stale      reads go on until the followers replace a hung leader
//	4 × Election < Silence    an election that has to be repeated disconnects nobody
type Limits struct {
	// Silence is how long the store may be silent before the clients are disconnected, like ZooKeeper's syncLimit.
	Silence time.Duration
	// Request is how long a client's request waits for the store.
	Request time.Duration
	// Stale is how far a read may lag behind the store. A read that might lag further waits.
	Stale time.Duration
	// Lease is how long the others consider a server alive after its last renewal.
	Lease time.Duration
}

const (
	// Tick is the default tickTime, and Silence is Limits.Silence for it. Parts that have no tick use Silence.
	Tick    = 2 * time.Second
	Silence = 5 * Tick
	// Margin is how long before the end of its lease a server stops relying on it.
	Margin = 500 * time.Millisecond
	// Election is the election timeout of an embedded etcd. Raft waits for up to twice as long.
	Election = Tick
)

// ForTick returns the limits that follow from a tickTime.
func ForTick(tick time.Duration) Limits {
	return Limits{
		Silence: 5 * tick,
		Request: max(5*tick, Silence), // a shorter tick does not make etcd's elections faster
		Stale:   2 * tick,
		Lease:   2*tick + 2*time.Second,
	}
}

// Slack returns by how much a slow disk extends Silence and Request. flush is its longest recent flush, including the
// one that is still waiting. A disk that hangs gets none.
//
// Slack never extends Stale or Lease, so it has no part in safety.
func (l Limits) Slack(flush time.Duration) time.Duration {
	if flush < Slow || flush >= l.Silence*3/4 {
		return 0
	}
	return min(slackFlushes*flush, 2*l.Silence)
}

// These thresholds define when a disk or a member is slow, and when it hangs. A test checks these inequalities.
//
//	Slow < Election        a slow leader hands over before it loses its followers
//	HungFlush < Silence    a hung disk is reported before the member's clients are gone
//	Stuck + 2 s < Silence  a hung disk has no Slack by then, although it is sampled and polled once a second
//	2 × ResponseTimeout < ResponseTTL  evidence outlasts two rounds that wait for a dead machine
//
// A member that has waited for Election cannot lead, and one that has waited for Silence hangs.
const (
	// WarnFlush is the flush time above which a check of the disk warns.
	WarnFlush = 50 * time.Millisecond
	// Slow is the shortest wait that counts as a delay. A healthy disk or store takes milliseconds.
	Slow = 250 * time.Millisecond
	// HungFlush is how long a single flush may take before the disk counts as hung.
	HungFlush = 3 * time.Second
	// StuckFlush is the flush time from which a disk gets no Slack, with the default tick.
	StuckFlush = Silence * 3 / 4
	// ResponseTimeout is how long another member may take to respond, and ResponseTTL is how long its response stays
	// valid.
	ResponseTimeout = 2 * time.Second
	ResponseTTL     = 8 * time.Second

	// A database counts as locked if a read has waited CommitFlushes times as long as a flush takes.
	CommitFlushes = 8
	// A slow disk gets a Slack of slackFlushes times its flush time. A linearizable read of a busy etcd takes up to ten
	// flushes.
	slackFlushes = 5
	// A member hands its work to another one that is faster by the factor ClearFactor. It stays aside while the other
	// one is faster by the factor StayAsideFactor, so that one more wait elsewhere does not bring it back.
	ClearFactor, StayAsideFactor = 4, 2
	// A read of an external etcd is late if it takes longer than a majority's reads, multiplied by the factor
	// LateFactor, plus Slow.
	LateFactor = 3
)
