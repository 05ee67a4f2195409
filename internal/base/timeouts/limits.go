// Package patience says how long a server waits for an answer, and how it waits.
//
// A closed connection or a refused port is evidence, on which a server acts at once. Silence is not, so one limit
// applies to all of it, and a late answer still counts. Everything here is safe for concurrent use.
package timeouts

import "time"

// Limits holds the durations that decide whether a server serves. TestLimits checks the following inequalities, with
// and without Slack.
//
// Safety rests on these:
//
//	Stale ≤ 2 ticks           the guarantee on reads
//	0 < Margin                a server stops answering before the others can consider it dead
//	Stale ≤ Lease - Margin    so it has stopped answering reads by then, too
//
// These keep slow from being taken for dead. The last two need at least the default tick.
//
//	Slack ≤ 10 ticks          slow disks hold no client for ever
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
