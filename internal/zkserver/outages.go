package zkserver

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
)

const (
	// heartbeatInterval is the time between two heartbeats, which show that the process is running.
	heartbeatInterval = 250 * time.Millisecond
	// minFreeze is the shortest gap between two heartbeats that counts as an outage.
	minFreeze = 2 * time.Second
)

// outages measures the periods in which clients were not served, because they were disconnected or because the process
// was frozen. No moment counts twice, and none counts while a ZooKeeper serves the clients.
type outages struct {
	lengths metrics.Distribution // of finished outages, in nanoseconds
	pauses  timeouts.Delays      // by how much heartbeats were late

	mu        sync.Mutex // guards the fields below
	lastBeat  time.Time  // the last heartbeat; zero if heartbeat is not running
	beganAt   time.Time  // when the current outage began; zero if clients are served
	lastEnd   time.Time  // when the last outage ended
	onStandby bool       // see standBy; beganAt is zero meanwhile
}

// update begins or ends an outage according to the server's mode. A stall of at least limit is an outage, too,
// although the clients stay connected.
func (o *outages) update(mode serving.Mode, stall, limit time.Duration) {
	switch now := time.Now(); {
	case mode == serving.Copy, mode == serving.Copying:
		o.standBy(now)
	case mode != serving.Open, stall >= limit:
		o.begin(now.Add(-stall), now)
	default:
		o.end(now)
	}
}

// heartbeat calls beat regularly until ctx ends. It does nothing else, so only a freeze of the process can delay it.
func (o *outages) heartbeat(ctx context.Context) {
	defer o.beat(time.Time{})
	for running := true; running; {
		now := time.Now()
		o.beat(now)
		running = wait(ctx, heartbeatInterval)
		o.pauses.Observe(time.Since(now) - heartbeatInterval)
	}
}

// beat records that the process is running. The zero time means that no more beats follow.
func (o *outages) beat(now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.countFreeze(now)
	o.lastBeat = now
}

// countFreeze counts a freeze that has just ended. Any goroutine may be the first to run after it. o.mu is held.
func (o *outages) countFreeze(now time.Time) {
	if o.lastBeat.IsZero() || now.Sub(o.lastBeat) < minFreeze {
		return
	}
	if o.beganAt.IsZero() && !o.onStandby {
		o.count(o.lastBeat, now)
	}
	o.lastBeat = now
}

// count adds an outage that is over. o.mu is held.
func (o *outages) count(since, now time.Time) {
	o.lengths.Observe(int64(max(now.Sub(o.firstUncounted(since)), 0)))
	o.lastEnd = now
}

// firstUncounted returns since, or the end of the last outage if that is later. o.mu is held.
func (o *outages) firstUncounted(since time.Time) time.Time {
	if since.Before(o.lastEnd) {
		return o.lastEnd
	}
	return since
}

// begin records that clients are disconnected now, because of a stall that began at since.
func (o *outages) begin(since, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.countFreeze(now); o.beganAt.IsZero() && !o.onStandby {
		o.beganAt = o.firstUncounted(since)
	}
}

// end records that clients are served again.
func (o *outages) end(now time.Time) { o.finish(now, false) }

// standBy records that the tree is a copy, whose clients a ZooKeeper serves. Nothing counts until end is called.
func (o *outages) standBy(now time.Time) { o.finish(now, true) }

// finish ends the current outage, if there is one.
func (o *outages) finish(now time.Time, idle bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.countFreeze(now); !o.beganAt.IsZero() {
		o.count(o.beganAt, now)
		o.beganAt = time.Time{}
	}
	if o.onStandby && !idle { // a stall may have begun before
		o.lastEnd = now
	}
	o.onStandby = idle
}

// total returns the length of all outages, including the current one.
func (o *outages) total(now time.Time) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.countFreeze(now)
	total := time.Duration(o.lengths.Snapshot(now).Sum)
	if !o.beganAt.IsZero() {
		total += max(now.Sub(o.beganAt), 0)
	}
	return total
}
