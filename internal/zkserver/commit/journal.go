package commit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file lets a single server answer writes as soon as they are in its journal. Shortly afterwards a transfer copies
// the records to the store, joined into one record.

const (
	// transferInterval is how long a record stays only in the journal. The transfer starts earlier once fullRecordBytes
	// have accumulated.
	transferInterval = time.Second
	// maxTransferBytes limits what may accumulate while the store is busy, because etcd keeps the last hundred
	// transfers in memory.
	maxTransferBytes = 1 << 20
)

// errForeignWrite means that another server wrote to the store. A journal requires that no other server does.
var errForeignWrite = errors.New(
	"commit: another server has written to the store while the last writes were in the journal of this one",
)

// journalState tracks the records in Options.Journal that the store lacks. Only the run goroutine uses it.
type journalState struct {
	id uint64
	// registered means that record.MetaKey in the store names this journal. Writes are answered from the journal only
	// while it does, so that a start after a crash knows that the store may lack records.
	registered bool
	// pending holds the records that are in the journal and in no transfer yet. They directly follow the record whose
	// head is before, which is in the store or in the current transfer.
	pending record.Joined
	before  record.Head
	// pendingSince is when the first pending record was written or, if later, when the store rejected a transfer.
	pendingSince time.Time
	// transfer is the last transfer sent, until the store commits it. There is at most one, because the journal has
	// only two files. transferErr is the store's error for it, if any.
	transfer    *batch
	transferErr error
	buf         []byte
}

// startJournal starts the journal. Without a journal, writes wait for the store.
func (c *Committer) startJournal() {
	if c.o.Journal == nil {
		return
	}
	id, err := c.o.Journal.Start()
	if err != nil {
		c.o.Log.Warn().Err(err).Msg("there is no journal, so writes take longer")
		c.o.Journal = nil
		return
	}
	c.journal.id = id
	c.o.Replica.SetJournal(id)
}

// BypassJournal returns once the store has every write that was answered. From then until resume is called, writes are
// answered only after the store has them.
func (c *Committer) BypassJournal(ctx context.Context) (resume func(), err error) {
	if c.o.Journal == nil {
		return func() {}, nil
	}
	c.bypasses.Add(1)
	if err = c.AppendNoOp(ctx); errors.Is(err, ErrCopy) { // a copy of a ZooKeeper's tree accepts no writes
		err = nil
	}
	return func() { c.bypasses.Add(-1) }, err
}

// JournalStall returns how long the running write to the journal has waited for the disk, or 0 if there is none.
func (c *Committer) JournalStall() time.Duration {
	if began := c.appendingSince.Load(); began != 0 {
		return time.Since(time.Unix(0, began))
	}
	return 0
}

// useJournal reports whether writes may be answered as soon as they are in the journal. That requires that no other
// server writes.
func (c *Committer) useJournal() bool {
	return c.o.Journal != nil && c.bypasses.Load() == 0 && !c.leaving.Load() && !c.usesRelay() &&
		c.o.Replica.Source() == nil
}

// canJournal reports whether b may be answered from the journal. It may not if it changes keys outside the log, which
// others read directly from the store, such as those of active masters and region servers.
func (c *Committer) canJournal(b *batch) bool {
	return c.journal.registered && c.useJournal() && len(b.tree.Registrations()) == 0 && len(c.o.Replica.Turns("")) == 0
}

// writeToJournal appends b's record to the journal and answers its writes. If there is no room, they keep waiting.
func (c *Committer) writeToJournal(b *batch) {
	defer c.o.Flush()
	j := &c.journal
	c.inFlight += len(b.writes)
	b.journal, b.sentAt = true, time.Now()
	if !c.buildRecord(b) {
		c.applier.answerUnchanged(b)
		c.completeBatch(b, reply{})
		return
	}
	j.buf = b.record.Append(j.buf[:0])
	if j.transferErr != nil || !c.hasRoom(len(j.buf)) {
		c.inFlight -= len(b.writes)
		c.makeRoom(b)
		return
	}
	c.appendingSince.Store(b.sentAt.UnixNano())
	err := c.o.Journal.Append(j.buf)
	c.appendingSince.Store(0)
	if err != nil {
		c.bypasses.Add(1) // permanently: the record may or may not be on disk
		c.inFlight -= len(b.writes)
		c.fail(b.writes, fmt.Errorf("%w: %w", store.ErrUnknown, err))
		c.dropWaiting(len(b.writes))
		return
	}
	c.applier.applyJournaled(b)
	c.completeBatch(b, reply{took: time.Since(b.sentAt)})
	if j.pending.Len() == 0 {
		j.before, j.pendingSince = b.head, b.sentAt
		time.AfterFunc(transferInterval, c.queue.wake)
	}
	j.pending.Add(&b.record) // cannot fail: only this server writes
}

// hasRoom reports whether a record of size bytes fits into both the journal and the next transfer.
func (c *Committer) hasRoom(size int) bool {
	return c.o.Journal.Fits(size) &&
		(c.journal.pending.Len() == 0 ||
			c.journal.pending.Size()+size <= min(maxTransferBytes, c.o.Store.Limits().Bytes/2))
}

// makeRoom waits for the current transfer and starts the next one. If the store rejects the transfer, b fails.
func (c *Committer) makeRoom(b *batch) {
	err := c.awaitTransfer()
	if err == nil && c.journal.pending.Len() > 0 {
		c.startTransfer()
	}
	c.failOnError(b, err)
}

// drainJournal returns once the store has all records. If the store rejects a transfer, b fails.
func (c *Committer) drainJournal(b *batch) {
	err := c.awaitTransfer()
	for err == nil && c.journal.pending.Len() > 0 {
		c.startTransfer()
		err = c.awaitTransfer()
	}
	c.failOnError(b, err)
}

func (c *Committer) failOnError(b *batch, err error) {
	if err != nil {
		c.fail(b.writes, err)
		c.dropWaiting(len(b.writes))
	}
}

// isAhead reports whether the journal has records that the store lacks.
func (j *journalState) isAhead() bool { return j.transfer != nil || j.pending.Len() > 0 }

// pollTransfer handles the store's reply to a transfer, if there is one, and starts the next transfer when it is due.
func (c *Committer) pollTransfer() {
	j := &c.journal
	if j.transfer != nil && j.transferErr == nil {
		select {
		case r := <-j.transfer.replied:
			c.handleTransferReply(r)
		default:
			return
		}
	}
	late := time.Since(j.pendingSince) >= transferInterval
	if j.transferErr != nil && late ||
		j.transferErr == nil && j.pending.Len() > 0 && (late || j.pending.Size() >= fullRecordBytes) {
		c.startTransfer()
	}
}

// startTransfer sends the store the records that it lacks, or repeats a transfer that it has rejected.
func (c *Committer) startTransfer() {
	j := &c.journal
	if j.transfer == nil {
		b := &batch{transfer: true, record: record.Record{Head: j.pending.Head}}
		b.txn.Ops = j.pending.Ops()
		c.o.Replica.View(func(v *replica.View) {
			_, rev := v.Head()
			b.txn.Compares = []store.Compare{{Key: record.HeadKey, ModRevision: rev, Value: j.before.Append(nil)}}
			b.txn.Ops = append(b.txn.Ops, v.Checkpoint(j.pending.Zxid, b.txn.Ops, c.o.Store.Limits(), c.o.Sizes)...)
		})
		c.o.Journal.Turn()
		j.transfer = b
		j.pending.Reset()
		c.applier.track(b)
	}
	j.transferErr = nil
	c.propose(j.transfer, nil)
}

// awaitTransfer waits for the store's reply to the current transfer, and returns the store's error. If the store has
// rejected that transfer before, awaitTransfer first sends it again.
func (c *Committer) awaitTransfer() error {
	j := &c.journal
	if j.transferErr != nil {
		c.startTransfer()
	}
	if j.transfer == nil {
		return nil
	}
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case r := <-j.transfer.replied:
			c.handleTransferReply(r)
			return j.transferErr
		case <-ticker.C:
			c.takeWaiting(planChunkWrites)
			c.expire(c.waiting, store.ErrUnavailable)
		}
	}
}

// handleTransferReply handles the store's reply to the current transfer.
func (c *Committer) handleTransferReply(r reply) {
	j := &c.journal
	if errors.Is(r.err, store.ErrConflict) { // an earlier attempt may have been committed
		c.catchUp(r.rev)
		if r.err = nil; !c.applier.hasApplied(j.transfer) {
			r.err = errForeignWrite
		}
	}
	if r.err != nil {
		j.transferErr, j.pendingSince = r.err, time.Now()
		c.o.Log.Warn().Err(r.err).Msg("the store does not accept the writes in the journal")
		time.AfterFunc(transferInterval, c.queue.wake)
		return
	}
	c.applier.confirmTransfer(j.transfer, r.rev)
	j.transfer = nil
}
