package commit

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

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

	wanted   context.Context // if set, the write is dropped unless it has left this server before that ends
	since    time.Time
	answered atomic.Bool
	// forwarded is the term in which this server last forwarded the write. That term's writer may perform the write
	// until another server writes a record.
	forwarded znode.Zxid
}

// abandoned reports whether the write can be dropped because nobody waits for it.
func (w *Write) abandoned() bool { return w.wanted != nil && w.wanted.Err() != nil && w.forwarded == 0 }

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
