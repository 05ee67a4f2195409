package commit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// QueueSize is the number of writes that can wait before Submit blocks.
const QueueSize = 4096

const (
	defaultTimeout  = timeouts.Silence
	defaultMaxBatch = 1000
)

// Options configures a Committer. Store and Replica are required.
type Options struct {
	Store   store.Store
	Replica *replica.Replica
	Log     zerolog.Logger
	// Journal, if set, lets the Committer answer writes before the store has them. Set it only if this is the store's
	// only server.
	Journal store.Journal
	// Timeout is how long a write waits for its outcome. The default is 10 s.
	Timeout time.Duration
	// Slack, if set, returns the time that is added to Timeout because the disks are slow.
	Slack Gauge
	// MaxBatch limits the number of requests in a batch. The default is 1000. It also limits how long planning, at a
	// few microseconds per request, blocks changes to the replica.
	MaxBatch int
	// Sizes determines when pages are written.
	Sizes replica.Sizes
	// Floor is a lower bound: the zxids that this Committer assigns are greater.
	Floor znode.Zxid
	// Relay connects to other servers, and Address is the host:port at which they reach this one. If both are set, the
	// Committer forwards its writes to the writer. Otherwise it writes them itself.
	Relay   Relay
	Address string
	// ShouldWrite, if set, reports whether this server is better placed to be the writer than any other. If that stays
	// true for several seconds, the server takes over. Only while it is true are several batches in flight.
	// It must return quickly.
	ShouldWrite func() bool
	// PlainTypes rejects TTL znodes, as ZooKeeper does with zookeeper.extendedTypesEnabled=false.
	PlainTypes bool
	// EnforceQuota rejects writes that exceed a hard quota (zookeeper.enforceQuota). Exceeded, if set, is called when a
	// write exceeds a quota. See tree.Batch.
	EnforceQuota bool
	Exceeded     func(quota.Excess)
	// Noted selects the ephemeral znodes whose arrival (their creator) and departure (why they are gone) are recorded.
	// nil selects none. It must return quickly.
	Noted func(znode.Path) bool
	// Observe, if set, is called for every batch that was answered.
	Observe func(Committed)
	// Flush, if set, is called after Done functions and the replica's hooks have run, when no lock is held.
	Flush func()
	// Diverged, if set, is called when the replica rejects a record that this server has stored. The server must then
	// stop serving. Diverged must not block or submit.
	Diverged func(error)
}

// Committed describes a batch: its numbers of writes, ops and compares, when it was sent, and how long the store took.
type Committed struct {
	Writes, Ops, Compares int
	Began                 time.Time
	Took                  time.Duration
}

// Committer performs all writes of a server. While that server is the writer, it also performs those of the others.
type Committer struct {
	// These fields do not change after New, or have their own synchronization.
	o       Options
	id      string        // unique to this Committer
	queue   *queue        // from Submit to the run goroutine
	outbox  chan proposal // from the run goroutine to the commitAll goroutines; run closes it
	applier applier
	blocked blockedSessions
	counts  counts

	// The run goroutine writes these, and any goroutine may read them.
	linked         atomic.Bool  // this server is connected to the writer
	appendingSince atomic.Int64 // when the running Journal.Append began, in Unix nanoseconds, or 0

	// Other goroutines use these to influence the run goroutine.
	announcing atomic.Bool  // an announcement to the writer is pending; see Announce
	leaving    atomic.Bool  // the next record must be the last one; see Leave
	takingOver atomic.Bool  // this server must write the next record itself; see TakeOver
	bypasses   atomic.Int32 // while it is above 0, writes bypass the journal; a failed append raises it for good

	etcd atomic.Pointer[etcdGauges] // never nil; see FollowEtcd

	ctx     context.Context // ends at Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	// Only the run goroutine uses the remaining fields. The invariants hold whenever it waits.

	// waiting holds the writes that were taken from the queue, in the order of Submit. A write that has timed out may
	// still be here, marked as answered. Forwarded writes are in applier.forwarded instead.
	waiting []*Write
	// inFlight is the number of writes in flights. They are waiting[:inFlight], in the same order.
	inFlight int
	// flights holds the batches that were sent and whose replies are not yet handled, oldest first. Each is planned on
	// top of the one before it, and can be stored only after that one. It is empty while writes are being forwarded.
	flights []*batch
	// proposed is how many of the flights, counted from the oldest, have a current proposal. When an early batch fails,
	// it drops to 0, so that all are proposed again. Invariant: proposed <= len(flights) <= maxFlights.
	proposed int
	// next is the batch that is being planned on top of flights, or nil. Its writes follow theirs in waiting. It is
	// valid only during awaitFlights.
	next *batch
	// batchLimit is the maximum number of writes in the next batch. It is Options.MaxBatch, except between the store
	// rejecting a batch as too large and the next batch completing.
	batchLimit int
	// lastNumber is the Head.Number of the last record that this Committer built, whether or not it was stored. It only
	// grows, so no record.Head is used twice.
	lastNumber uint64
	// mustEndTerm means that a write that another server forwarded has failed. Its sender learns of that only from a
	// new term, so the next record begins one. The flag is cleared when that record is stored.
	mustEndTerm bool

	conflicts         int       // the number of conflicts since the last completed batch
	servedTurns       []string  // servers that have had their turn; the next record deletes their keys
	sameAddressLogged bool      // the warning that another server has this server's address was logged
	preferredSince    time.Time // since when Options.ShouldWrite has been true, or zero

	avoided      avoidedWriter
	pace         pace
	busySessions busySessions
	stall        stallDetector
	journal      journalState
	progress     progress
	random       *mathrand.Rand
	spare        []batchPlan  // memory of answered batches, for reuse
	paths        []znode.Path // scratch space for prefetch
}

// New starts a Committer. The replica must be loaded before the first Submit.
func New(o Options) *Committer {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.MaxBatch = cmp.Or(o.MaxBatch, defaultMaxBatch)
	if o.Slack == nil {
		o.Slack = unknownDuration
	}
	if o.Flush == nil {
		o.Flush = func() {}
	}
	if o.Diverged == nil {
		o.Diverged = func(error) {}
	}
	c := &Committer{o: o, id: rand.Text(), queue: newQueue(), batchLimit: o.MaxBatch, busySessions: busySessions{}}
	c.FollowEtcd(unknownDuration, unknownDuration)
	c.outbox = make(chan proposal, 2*maxFlights) // batches that were given up may still be in it
	var seed [32]byte
	_, _ = rand.Read(seed[:]) // never fails, and is deterministic in the simulation
	c.applier.c, c.random = c, mathrand.New(mathrand.NewChaCha8(seed))
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.startJournal()
	c.running.Go(c.run)
	for range maxFlights {
		c.running.Go(c.commitAll)
	}
	return c
}

// ID returns the id that names this Committer in record.Writer. No other Committer ever has the same id.
func (c *Committer) ID() string { return c.id }

// Submit queues w, and blocks while the queue is full. If it returns an error, ErrClosed or ctx's, then w was not
// queued and w.Done will not be called.
func (c *Committer) Submit(ctx context.Context, w *Write) error {
	w.submittedAt = time.Now()
	return c.queue.put(ctx, w)
}

// Do submits r and waits until its outcome is known and the replica shows it. If ctx ends before the outcome is known,
// Err matches store.ErrUnknown. Do must not be called from a Done function or a hook of the replica.
func (c *Committer) Do(ctx context.Context, r tree.Request) Outcome {
	o := c.DoWithCallback(ctx, r, func(Outcome) {})
	if o.Err == nil {
		_ = c.o.Replica.WaitZxid(ctx, o.Zxid) // the outcome is valid even if the wait fails
	}
	return o
}

// DoWithCallback submits r and waits for its outcome, as Do does. It first passes the outcome to onDone, which follows
// the rules of Write.Done and is called even if ctx has ended in the meantime.
func (c *Committer) DoWithCallback(ctx context.Context, r tree.Request, onDone func(Outcome)) Outcome {
	done := make(chan Outcome, 1)
	w := &Write{Request: r, Done: func(o Outcome) { onDone(o); done <- o }}
	if _, resumes := r.Op.(tree.MoveSession); resumes && r.Session == 0 {
		w.callerCtx = ctx // if it ran later, it would take the session away from the client's next connection
	}
	if err := c.Submit(ctx, w); err != nil {
		return Outcome{Err: err}
	}
	select {
	case o := <-done:
		return o
	case <-ctx.Done():
		return Outcome{Err: fmt.Errorf("%w: %w", store.ErrUnknown, ctx.Err())}
	}
}

// AppendNoOp appends a record that changes nothing. The server that stores it is the writer afterwards.
func (c *Committer) AppendNoOp(ctx context.Context) error {
	return c.Do(ctx, tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: tree.NoOp{}}).Err
}

// TakeOver is like AppendNoOp, but this server writes the record itself instead of forwarding the request.
func (c *Committer) TakeOver(ctx context.Context) error {
	c.takingOver.Store(true)
	defer c.takingOver.Store(false)
	return c.AppendNoOp(ctx)
}

// Apply applies a change from the store's Watch to the replica. After an error, such as that of replica.Apply, the
// caller must load the tree again.
func (c *Committer) Apply(change store.Change) error {
	defer c.o.Flush()
	return c.applier.applyWatched(change)
}

// Load updates the replica from a full read of the store. Use it when the store has compacted changes that the replica
// has missed.
func (c *Committer) Load(all *replica.Loaded) {
	defer c.o.Flush()
	c.applier.load(all)
	c.queue.wake()
}

// Blocked reports whether the session's writes are rejected until the session is moved.
func (c *Committer) Blocked(id znode.SessionID) bool { return c.blocked.has(id) }

// Close stops the goroutines. It abandons the transactions in flight, whose writes end with store.ErrUnknown. Later
// writes end with ErrClosed.
func (c *Committer) Close() error {
	c.cancel()
	c.queue.close()
	c.running.Wait()
	return nil
}

// Leave makes the next record the last one that any server writes. That record marks in the store that the tree is
// about to move back to ZooKeeper. Afterwards writes end with ErrCopy on all servers, and the replica shows every write
// that was ever acknowledged.
func (c *Committer) Leave(ctx context.Context) error {
	c.leaving.Store(true)
	defer c.leaving.Store(false)
	if err := c.AppendNoOp(ctx); !errors.Is(err, ErrCopy) { // ErrCopy: an earlier record was already the last
		return err
	}
	return nil
}

// flushesPerWrite is how many flushes a write may take when nothing is wrong: another record's, its own, and one for
// the difference between the members' disks.
const flushesPerWrite = 3

// Gauge returns the typical value of a measured duration, or 0 if it is unknown. It must return quickly.
type Gauge = func() time.Duration

// FollowEtcd supplies measurements of an etcd on this machine. flush is how long its disk takes to sync, and distance
// is its round-trip time to a majority of the members.
func (c *Committer) FollowEtcd(flush, distance Gauge) { c.etcd.Store(&etcdGauges{flush, distance}) }

type etcdGauges struct{ flush, distance Gauge }

func unknownDuration() time.Duration { return 0 }

// Slack returns the time that is currently added to a wait for the store because the disks are slow.
func (c *Committer) Slack() time.Duration { return c.o.Slack() }

// stretchTimeout raises a timeout to the time that a write takes on this server's disk, because each retry would cost
// another flush.
func (c *Committer) stretchTimeout(timeout time.Duration) time.Duration {
	return min(max(timeout, flushesPerWrite*c.etcd.Load().flush()), timeouts.Silence/2)
}
