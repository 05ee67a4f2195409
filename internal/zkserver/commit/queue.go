package commit

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines a Write, the queue in which it waits for the run goroutine, and the set of sessions whose writes
// are rejected because an earlier one got no answer.

// These errors can appear in Outcome.Err, in addition to the store's.
var (
	// ErrClosed means that the Committer was closed.
	ErrClosed = errors.New("commit: closed")
	// ErrCopy means that the tree is a copy of a ZooKeeper ensemble's (record.CopySource). Only that ensemble accepts
	// writes.
	ErrCopy = errors.New("commit: the tree is a copy of a ZooKeeper's, which accepts the writes")
	// ErrBlocked means that an earlier write of the session ended without an answer.
	ErrBlocked = errors.New("commit: an earlier write of the session was not answered")
)

// MaxDelay is how long a Delayed write waits for another write.
const MaxDelay = 20 * time.Millisecond

// Write is a request for a change.
type Write struct {
	Request tree.Request
	// Done is called exactly once for each Write that Submit accepted. Within a session the calls follow the order of
	// Submit, except for writes that end without an answer. Done runs in one of the goroutines that update the replica,
	// usually under the replica's lock: it must be short, and must not block, submit or read the replica. It is nil if
	// Request.ForwardedBy is set.
	Done func(Outcome)
	// Term is the term for which another server forwarded the write to this one. The write is dropped when that term
	// ends. Term is 0 for this server's own writes.
	Term znode.Zxid
	// Delayed means that no client waits for the write. It then waits for up to MaxDelay, to share a record with the
	// next write. It keeps its place in the order.
	Delayed bool

	callerCtx   context.Context // if set and it ends before the write is sent, the write is dropped
	submittedAt time.Time
	answered    atomic.Bool
	// forwardedInTerm is the term in which this server last forwarded the write. That term's writer may perform the
	// write until another server writes a record.
	forwardedInTerm znode.Zxid
}

// abandoned reports whether the write can be dropped because nobody waits for it.
func (w *Write) abandoned() bool {
	return w.callerCtx != nil && w.callerCtx.Err() != nil && w.forwardedInTerm == 0
}

// Outcome is how a Write ended.
type Outcome struct {
	// Result is the answer if Err is nil.
	Result tree.Result
	// Zxid is the zxid for the reply: that of the write's transaction or, if the request changed nothing, that of the
	// preceding transaction.
	Zxid znode.Zxid
	// Err means that there is no answer, and the caller must close the connection without sending one. If Err matches
	// store.ErrUnknown, the write may have taken effect, or may still do so until its session is moved. Otherwise it
	// never will.
	Err error
}

// Failure returns why the write failed or got no answer, or nil if it succeeded.
func (o Outcome) Failure() error { return cmp.Or(o.Err, o.Result.Err) }

// queue holds the writes that are not yet planned. It has one reader, which it wakes when the requested number of
// writes has arrived, instead of once for each write.
type queue struct {
	awake chan struct{} // capacity 1; signals that enough writes have arrived, or that the queue was closed
	delay *time.Timer   // wakes the reader for delayed writes

	mu            sync.Mutex
	incoming      []*Write      // writes that the reader has not yet taken
	held          int           // the number of writes that are taken but not in flight
	wakeThreshold int           // the len(fresh) at which to wake the reader; 0 if it is not waiting
	room          chan struct{} // closed when there may be room; nil if no caller is waiting
	closed        bool
}

func newQueue() *queue {
	q := &queue{awake: make(chan struct{}, 1)}
	q.delay = time.AfterFunc(MaxDelay, q.wake)
	return q
}

// put adds w. It blocks while QueueSize writes are waiting.
func (q *queue) put(ctx context.Context, w *Write) error {
	for {
		room, err := q.tryPut(w)
		if room == nil {
			return err
		}
		select {
		case <-room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// tryPut adds w if there is room. Otherwise it returns a channel that is closed when there may be room.
func (q *queue) tryPut(w *Write) (room <-chan struct{}, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		return nil, ErrClosed
	case len(q.incoming)+q.held >= QueueSize:
		if q.room == nil {
			q.room = make(chan struct{})
		}
		return q.room, nil
	}
	q.incoming = append(q.incoming, w)
	switch {
	case w.Delayed && len(q.incoming) == 1:
		q.delay.Reset(MaxDelay)
	case w.Delayed: // it is taken with the first write
	case q.wakeThreshold > 0 && len(q.incoming) >= q.wakeThreshold:
		q.wakeThreshold = 0
		q.wake()
	}
	return nil, nil
}

// wake wakes the reader.
func (q *queue) wake() {
	select {
	case q.awake <- struct{}{}:
	default:
	}
}

// take appends all fresh writes to list. If there are fewer than enough, the queue wakes the reader once the rest have
// arrived. open is false once the queue is closed.
func (q *queue) take(list []*Write, enough int) (all []*Write, open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.incoming)
	list = append(list, q.incoming...)
	clear(q.incoming) // let the garbage collector free them
	q.incoming = q.incoming[:0]
	q.held += n
	q.wakeThreshold = 0
	if n < enough && !q.closed {
		q.wakeThreshold = enough - n
	}
	return list, !q.closed
}

// setHeld sets the number of writes that are taken but still waiting.
func (q *queue) setHeld(n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.held = n
	q.makeRoom()
}

// makeRoom wakes the callers that wait for room. q.mu must be held.
func (q *queue) makeRoom() {
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
}

func (q *queue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.incoming) + q.held
}

// close makes put fail. take still returns the writes that were put before.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed, q.wakeThreshold = true, 0
	q.wake()
	q.makeRoom()
}

// blockedSessions is the set of sessions that had a write end without an answer. For each it holds the highest epoch of
// such a write. The zero value is empty.
type blockedSessions struct {
	mu     sync.Mutex
	epochs map[znode.SessionID]int64
}

// add blocks the session of r, if it has one.
func (b *blockedSessions) add(r tree.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.Session != 0 {
		if b.epochs == nil {
			b.epochs = map[znode.SessionID]int64{}
		}
		b.epochs[r.Session] = max(b.epochs[r.Session], r.Epoch)
	}
}

// rejects reports whether r must not be performed. The server's own requests, such as moving or closing a session, are
// always allowed.
func (b *blockedSessions) rejects(r tree.Request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	epoch, is := b.epochs[r.Session]
	return is && r.Epoch <= epoch && !r.Internal
}

func (b *blockedSessions) has(id znode.SessionID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.epochs[id]
	return ok
}

// remove forgets the sessions that are gone.
func (b *blockedSessions) remove(gone func(znode.SessionID) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.epochs, func(id znode.SessionID, _ int64) bool { return gone(id) })
}

// unblock forgets the session that op has moved or ended.
func (b *blockedSessions) unblock(op tree.Op) {
	switch op := op.(type) {
	case tree.MoveSession:
		b.remove(func(id znode.SessionID) bool { return id == op.ID })
	case tree.CloseSession:
		b.remove(func(id znode.SessionID) bool { return id == op.ID })
	}
}

func (b *blockedSessions) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.epochs) == 0
}
