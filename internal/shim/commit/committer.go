package commit

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/shim/quota"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// QueueSize is how many writes wait before Submit blocks.
const QueueSize = 4096

const (
	defaultTimeout  = 10 * time.Second
	defaultMaxBatch = 1000
)

// Options of a Committer. Store and Replica are required.
type Options struct {
	Store   store.Store
	Replica *replica.Replica
	Log     zerolog.Logger
	// Journal, if set, has writes answered before the store has them. Only the one server of a store may have it.
	Journal store.Journal
	// Timeout is how long a write waits for its outcome; 0 means 10 s.
	Timeout time.Duration
	// MaxBatch bounds the requests in a batch; 0 means 1000. It bounds how long
	// planning keeps changes out of the replica: some microseconds a request.
	MaxBatch int
	// Sizes say when pages are written.
	Sizes replica.Sizes
	// Floor is a zxid that others are above.
	Floor znode.Zxid
	// Relay reaches other servers, and Address, host:port, is where they reach this one.
	// With both the Committer hands its writes to the one that writes for all; nil and
	// empty: it writes by itself.
	Relay   Relay
	Address string
	// Prefers, if set, says that this server is better placed to write for all than
	// any other: it takes over, if that stays so for some seconds. It must be quick.
	Prefers func() bool
	// PlainTypes refuses TTL znodes, as ZooKeeper does with
	// zookeeper.extendedTypesEnabled=false.
	PlainTypes bool
	// EnforceQuota keeps to quotas (zookeeper.enforceQuota); Exceeded, if set, is told
	// of what goes beyond one, see tree.Batch.
	EnforceQuota bool
	Exceeded     func(quota.Excess)
	// Noted says of which ephemeral znodes it is kept who made them and why they
	// are gone; nil: of none. It must be quick.
	Noted func(znode.Path) bool
	// Observe, if set, is told of every batch that was answered.
	Observe func(Committed)
	// Flush, if set, is called when Done functions and hooks of the replica were
	// called, and nothing is locked any more.
	Flush func()
	// Diverged, if set, is called when the replica refuses a record that this server has stored. The
	// server must stop serving. It must not block or submit.
	Diverged func(error)
}

// Committed is a batch: how many writes, ops and compares it had, when it was sent, and how long
// the store took.
type Committed struct {
	Writes, Ops, Compares int
	Began                 time.Time
	Took                  time.Duration
}

// Committer is the one writer of a server, and may be that of others.
type Committer struct {
	o         Options
	id        string // unique to its life
	queue     *queue
	outbox    chan *batch // size 1: there is one at a time
	applier   applier
	blocked   blocked
	counts    counts
	linked    atomic.Bool  // to who writes for all
	announces atomic.Bool  // that one is to hear that this server serves
	leaving   atomic.Bool  // the next record is to be the last one
	insisting atomic.Bool  // this server is to write the next record itself
	bypasses  atomic.Int32 // who wants everything to be in the store
	appending atomic.Int64 // when the journal was asked for what it has not answered; 0: nothing

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	// The rest belongs to run.
	waiting     []*Write // taken from the queue, not answered; those under way first
	underWay    int      // how many of them are
	limit       int      // how many of them the next batch may hold
	number      uint64   // of the last batch
	conflicts   int      // in a row
	turns       []string // of other servers, that are over
	avoided     avoided
	sameAddress bool      // another server was found to have the address of this one
	endsTerm    bool      // by the next record: a write of another server, which is not told, has failed
	preferred   time.Time // since when this server is better placed to write; zero: it is not
	stall       stall
	journal     journal
	progress    progress
	random      *mathrand.Rand
	spare       []planned    // of batches that were answered, two at most
	paths       []znode.Path // for prefetch
}

// New starts a Committer. The replica must be loaded before the first Submit.
func New(o Options) *Committer {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.MaxBatch = cmp.Or(o.MaxBatch, defaultMaxBatch)
	if o.Flush == nil {
		o.Flush = func() {}
	}
	if o.Diverged == nil {
		o.Diverged = func(error) {}
	}
	c := &Committer{o: o, id: rand.Text(), queue: newQueue(), outbox: make(chan *batch, 1), limit: o.MaxBatch}
	var seed [32]byte
	_, _ = rand.Read(seed[:]) // never fails; the simulation repeats it
	c.applier.c, c.random = c, mathrand.New(mathrand.NewChaCha8(seed))
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.startJournal()
	c.running.Go(c.run)
	c.running.Go(c.commitAll)
	return c
}

// ID is that of the Committer in record.Writer, unique to its life.
func (c *Committer) ID() string { return c.id }

// Submit queues w; it blocks while the queue is full. An error, ErrClosed or
// that of ctx, means that w was not taken: Done will not be called.
func (c *Committer) Submit(ctx context.Context, w *Write) error {
	w.since = time.Now()
	return c.queue.put(ctx, w)
}

// Do submits r and waits for its outcome, and until the replica shows it. If ctx ends first Err is
// an ErrUnknown. It must not be called from a Done or from a hook of the replica.
func (c *Committer) Do(ctx context.Context, r tree.Request) Outcome {
	o := c.Ask(ctx, r, func(Outcome) {})
	if o.Err == nil {
		_ = c.o.Replica.WaitZxid(ctx, o.Zxid) // the outcome stands without
	}
	return o
}

// Ask submits r and waits for its outcome, as Do does. told hears it before, as Write.Done does,
// whether or not ctx has ended meanwhile.
func (c *Committer) Ask(ctx context.Context, r tree.Request, told func(Outcome)) Outcome {
	done := make(chan Outcome, 1)
	if err := c.Submit(ctx, &Write{Request: r, Done: func(o Outcome) { told(o); done <- o }}); err != nil {
		return Outcome{Err: err}
	}
	select {
	case o := <-done:
		return o
	case <-ctx.Done():
		return Outcome{Err: fmt.Errorf("%w: %w", store.ErrUnknown, ctx.Err())}
	}
}

// AppendNoOp writes a record that changes nothing: whoever does writes for all.
func (c *Committer) AppendNoOp(ctx context.Context) error {
	return c.Do(ctx, tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: tree.NoOp{}}).Err
}

// TakeOver is AppendNoOp, but this server writes the record itself.
func (c *Committer) TakeOver(ctx context.Context) error {
	c.insisting.Store(true)
	defer c.insisting.Store(false)
	return c.AppendNoOp(ctx)
}

// Apply brings a change of the store's Watch to the replica. The error is that of
// replica.Apply: the tree is to be loaded again.
func (c *Committer) Apply(change store.Change) error {
	defer c.o.Flush()
	return c.applier.changed(change)
}

// Load brings the replica to what was read of the store, where that has forgotten changes.
func (c *Committer) Load(all *replica.Loaded) {
	defer c.o.Flush()
	c.applier.load(all)
	c.queue.wake()
}

// Blocked reports whether writes of the session are refused until it is moved.
func (c *Committer) Blocked(id znode.SessionID) bool { return c.blocked.has(id) }

// Close ends the goroutines. A transaction under way is given up and its writes
// end with an ErrUnknown, those behind it with ErrClosed.
func (c *Committer) Close() error {
	c.cancel()
	c.queue.close()
	c.running.Wait()
	return nil
}
