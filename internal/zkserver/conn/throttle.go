package conn

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

// This file implements ZooKeeper's request throttling: a limit on the writes in flight, and one on the bytes of large
// requests. rate.go limits the rate of connect requests.

// Throttle limits the load that all clients of a server together may cause. The zero value limits nothing. The names in
// parentheses are ZooKeeper's settings.
type Throttle struct {
	// Requests is how many writes may be in flight, or 0 for no limit (zookeeper.request_throttle_max_requests).
	// Further writes wait for their turn. Reads never wait.
	Requests int
	// Stall is the time between two checks whether a waiting write is stale (zookeeper.request_throttle_stall_time).
	// Default: 100 ms.
	Stall time.Duration
	// StaleAfterTimeout makes a write stale once it has waited for longer than its session's timeout
	// (zookeeper.request_stale_latency_check). The write is dropped, and its connection closed.
	StaleAfterTimeout bool
	// KeepStale executes stale writes anyway (zookeeper.request_throttle_drop_stale=false).
	KeepStale bool
	// OpWait is how long a write may wait before it is refused with THROTTLEDOP, or 0 for no limit
	// (zookeeper.throttled_op_wait_time).
	OpWait time.Duration

	// Large is the size in bytes above which a request counts as large (zookeeper.largeRequestThreshold). With 0, none
	// does.
	Large int
	// MaxLarge limits the total bytes of the large requests in flight (zookeeper.largeRequestMaxBytes). A request that
	// would exceed it closes its connection. Default: 100 MiB.
	MaxLarge int64

	// Connections bounds how fast clients may ask for sessions.
	Connections Rate
}

// Valid reports whether no field is negative, and each fraction is between 0 and 1.
func (t Throttle) Valid() bool {
	r := t.Connections
	fraction := func(f float64) bool { return 0 <= f && f <= 1 }
	return min(t.Requests, t.Large, r.Tokens, r.FillCount) >= 0 &&
		t.MaxLarge >= 0 &&
		min(t.Stall, t.OpWait, r.FillTime, r.Freeze) >= 0 &&
		fraction(r.DropIncrease) && fraction(r.DropDecrease) && fraction(r.DecreaseRatio)
}

// Rate limits how fast clients may open or resume sessions. Each connect request takes a token from a bucket, and is
// refused if the bucket is empty. The zero value limits nothing. The names in parentheses are ZooKeeper's settings,
// without their prefix zookeeper.connection_throttle_.
type Rate struct {
	// Tokens is the size of the bucket, or 0 for no limit (tokens).
	Tokens int
	// FillCount is how many tokens are added every FillTime (fill_count). Default: 1.
	FillCount int
	// FillTime is the interval at which tokens are added (fill_time). Default: 1 ms.
	FillTime time.Duration

	// Freeze, if not 0, enables random drops before the bucket is empty. It is the time between two changes of the drop
	// probability (freeze_time).
	Freeze time.Duration
	// DropIncrease is added to that probability when the bucket is empty (drop_increase). Default: 0.02.
	DropIncrease float64
	// DropDecrease is subtracted from it when the bucket is nearly full (drop_decrease). Default: 0.002.
	DropDecrease float64
	// DecreaseRatio is the fraction of Tokens that may be missing from a bucket that counts as nearly full
	// (decrease_ratio).
	DecreaseRatio float64
}

var (
	// errLarge means that a large request arrived while other large requests held too many bytes.
	errLarge = refuse("too many bytes of large requests",
		"raise --large-request-max-bytes (largeRequestMaxBytes), or make clients send less at once")
	// errStale means that a request has waited so long that its client no longer expects an answer.
	errStale = refuse("a request has waited for longer than its session's timeout",
		"raise --request-throttle-max-requests, or make clients send less at once")
	// errThrottledOp means that a request was refused because it had waited too long.
	errThrottledOp = refuse("a request has waited for too long",
		"raise --throttled-op-wait-time or --request-throttle-max-requests, or make clients send less at once")
)

// Throttled counts the effects of a Throttle.
type Throttled struct {
	Waiting                int   // writes that are waiting now
	Waits                  int64 // waits that the first write in the queue began or continued
	Ops                    int64 // writes refused with THROTTLEDOP
	Stale, Dropped         int64 // stale writes that were executed anyway, and dropped writes
	Large                  int64 // large requests that were refused
	QueueTimes             metrics.Snapshot
	Deficits               metrics.Snapshot // missing tokens, sampled at each connection
	ConnectionDropFraction float64
}

// throttle limits the writes and large requests of a Hub.
type throttle struct {
	o     Throttle
	large atomic.Int64 // bytes of large requests in flight

	times metrics.Distribution // nanoseconds

	// mu guards the fields below. inFlight never exceeds o.Requests, and writes are queued only while it equals that
	// limit: leave hands a turn directly to the first write in the queue.
	mu       sync.Mutex
	counts   Throttled       // Waits excludes the first write in the queue
	inFlight int             // writes that hold a turn
	queue    []chan struct{} // waiting writes, oldest first; each is closed at its turn
	since    time.Time       // when queue[0] became the first
}

func newThrottle(o Throttle) *throttle {
	o.Stall = cmp.Or(o.Stall, 100*time.Millisecond)
	o.MaxLarge = cmp.Or(o.MaxLarge, 100<<20)
	return &throttle{o: o}
}

func (t *throttle) count(do func(*Throttled)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do(&t.counts)
}

// fits returns errLarge if there is no room for a request of n bytes
// (ZooKeeperServer.checkRequestSizeWhenReceivingMessage).
func (t *throttle) fits(n int) error {
	if t.o.Large == 0 || n <= t.o.Large || t.large.Load()+int64(n) <= t.o.MaxLarge {
		return nil
	}
	t.count(func(c *Throttled) { c.Large++ })
	return errLarge
}

// hold counts a request of n bytes until release is called, or returns errLarge if there is no room.
func (t *throttle) hold(n int) error {
	if t.o.Large == 0 || n <= t.o.Large {
		return nil
	}
	if t.large.Add(int64(n)) > t.o.MaxLarge {
		t.large.Add(int64(-n))
		t.count(func(c *Throttled) { c.Large++ })
		return errLarge
	}
	return nil
}

func (t *throttle) release(n int) {
	if t.o.Large > 0 && n > t.o.Large {
		t.large.Add(int64(-n))
	}
}

// enter waits for the turn of a write of c that arrived at start. The caller must call leave once the write
// is answered. After an error, it must neither execute the write nor call leave.
func (t *throttle) enter(c *Conn, start time.Time) error {
	if t.o.Requests == 0 {
		return nil
	}
	if ready := t.enqueue(); ready != nil {
		err := c.flush() // pending replies must not wait
		if err == nil {
			err = t.wait(c, start, ready)
		}
		if err != nil {
			t.count(func(c *Throttled) { c.Dropped++ })
			t.giveUp(ready)
			return err
		}
	}
	waited := time.Since(start)
	t.times.Observe(int64(waited))
	if t.timedOut(c, start) {
		t.count(func(c *Throttled) { c.Stale++ })
	}
	if t.o.OpWait > 0 && waited > t.o.OpWait {
		t.count(func(c *Throttled) { c.Ops++ })
		t.leave()
		return errThrottledOp
	}
	return nil
}

// enqueue returns nil if a write may proceed, or else a channel that is closed at its turn.
func (t *throttle) enqueue() chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inFlight < t.o.Requests {
		t.inFlight++
		return nil
	}
	if len(t.queue) == 0 {
		t.since = time.Now()
	}
	ready := make(chan struct{})
	t.queue = append(t.queue, ready)
	return ready
}

// remove takes the write at i out of the queue. The caller holds mu.
func (t *throttle) remove(i int) {
	if i == 0 {
		now := time.Now()
		t.counts.Waits += t.stalls(now)
		t.since = now
	}
	t.queue = slices.Delete(t.queue, i, i+1)
}

// stalls returns how often ZooKeeper would have found the first write waiting. ZooKeeper checks only that
// write: once immediately, and again after each Stall. The caller holds mu.
func (t *throttle) stalls(now time.Time) int64 {
	if len(t.queue) == 0 {
		return 0
	}
	return 1 + int64(now.Sub(t.since)/t.o.Stall)
}

func (t *throttle) wait(c *Conn, start time.Time, ready chan struct{}) error {
	ticker := time.NewTicker(t.o.Stall)
	defer ticker.Stop()
	for {
		select {
		case <-ready:
			return t.checkStale(c, start)
		case <-c.ctx.Done():
			return errAborted
		case <-ticker.C:
			if err := t.checkStale(c, start); err != nil {
				return err
			}
		}
	}
}

// checkStale returns errStale if a write has waited so long that it must be dropped.
func (t *throttle) checkStale(c *Conn, start time.Time) error {
	if !t.o.KeepStale && t.timedOut(c, start) {
		return errStale
	}
	return nil
}

// timedOut reports whether the session's timeout has passed since start
// (Request.isStale).
func (t *throttle) timedOut(c *Conn, start time.Time) bool {
	return t.o.StaleAfterTimeout && time.Since(start) > c.session.Timeout
}

// giveUp removes a write from the queue, or returns its turn if it already has one.
func (t *throttle) giveUp(ready chan struct{}) {
	t.mu.Lock()
	i := slices.Index(t.queue, ready)
	if i >= 0 {
		t.remove(i)
	}
	t.mu.Unlock()
	if i < 0 {
		t.leave()
	}
}

// leave passes the turn of a write on to the next one.
func (t *throttle) leave() {
	if t.o.Requests == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.queue) == 0 {
		t.inFlight--
		return
	}
	close(t.queue[0])
	t.remove(0)
}

func (t *throttle) get(now time.Time) Throttled {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.counts
	c.Waiting, c.Waits, c.QueueTimes = len(t.queue), c.Waits+t.stalls(now), t.times.Snapshot(now)
	return c
}
