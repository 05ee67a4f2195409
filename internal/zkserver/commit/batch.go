package commit

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file turns waiting writes into a batch: it plans them against the replica and the batches in flight, and builds
// the record and the transaction that stores it.

// batch is a record on its way to the log, together with the writes that it answers.
type batch struct {
	batchPlan
	full bool

	head     record.Head    // the head of the previous record
	rev      store.Revision // the ModRevision of record.HeadKey when it holds head
	expected store.Revision // the revision that the record gets, unless another key changes first
	term     znode.Zxid     // the term of the new record
	// beginsTerm is true if the record is the first of its term.
	beginsTerm bool
	// record has no Txns if there is nothing to write. The results are then valid only if head still names the last
	// record.
	record     record.Record
	checkpoint bool // carries a page, or deletes obsolete keys
	isFinal    bool // no server may write after this record; see Leave
	journal    bool // after this record, record.MetaKey names the journal
	transfer   bool // copies records from the journal to the store, and answers no writes
	early      bool // was sent before its predecessor was stored
	txn        store.Txn
	sentAt     time.Time
	replied    chan reply // capacity 1

	// These are guarded by applier.mu.
	applied    bool      // the replica has the record, and the writes are answered
	answeredAt time.Time // when the answers began
}

// batchPlan holds writes and the results of planning them.
type batchPlan struct {
	tree    *tree.Batch // nil until planning begins
	writes  []*Write
	results []tree.Result
}

// reply is the store's response to a batch.
type reply struct {
	rev  store.Revision
	err  error
	took time.Duration
}

// plan adds as many waiting writes to b as fit. waiting must begin with the writes that b already has.
func (c *Committer) plan(b *batch, waiting []*Write) {
	limit := min(c.batchLimit, len(waiting))
	if b.full || len(b.writes) >= limit {
		return
	}
	c.o.Replica.View(func(v *replica.View) {
		c.setView(b, v)
		c.prefetch(v, waiting[len(b.writes):limit])
		for _, w := range waiting[len(b.writes):limit] {
			var r tree.Result
			// Skip writes that have ended, because they timed out or the replica has applied them by now, and writes
			// that were relayed for another term.
			if !w.answered.Load() && (w.Term == 0 || w.Term == b.term) {
				var fits bool
				if r, fits = b.tree.Add(w.Request); !fits {
					b.full = true
					return
				}
			}
			b.writes, b.results = append(b.writes, w), append(b.results, r)
		}
	})
}

// prefetch loads the znodes that the writes refer to into the CPU's cache.
func (c *Committer) prefetch(v *replica.View, writes []*Write) {
	for _, w := range writes {
		switch op := w.Request.Op.(type) {
		case tree.Create:
			c.paths = append(c.paths, op.Path)
		case tree.SetData:
			c.paths = append(c.paths, op.Path)
		case tree.Delete:
			c.paths = append(c.paths, op.Path)
		}
	}
	v.Prefetch(c.paths)
	clear(c.paths)
	c.paths = c.paths[:0]
}

// setView makes b plan against v, overlaid with the changes of the batches in flight. If the replica has received
// another server's record in the meantime, b's compare will fail.
func (c *Committer) setView(b *batch, v *replica.View) {
	var view tree.View = v
	for _, earlier := range c.flights {
		earlier.tree.SetView(view)
		view = earlier.tree
	}
	if b.tree != nil {
		b.tree.SetView(view)
		return
	}
	b.head, b.rev = v.Head()
	endsTerm := c.mustEndTerm
	for _, earlier := range c.flights {
		b.head, endsTerm = earlier.record.Head, endsTerm && !earlier.beginsTerm // sendNext sets b.rev
	}
	first := b.head.Zxid + 1
	b.beginsTerm = b.head.Writer.ID != c.id || endsTerm
	if b.term = b.head.Term; b.beginsTerm {
		first = c.firstOfTerm(max(b.head.Zxid, c.o.Floor))
		b.term = first
	}
	c.initPlan(b, view, first)
}

// firstOfTerm returns the zxid with which a term begins after last.
//
// If the store was restored, the term must not reuse the zxids of the lost writes, or no server could recognise the
// clients that have seen them. Usually that holds because a term's first zxid is derived from the clock. While zxids
// are ahead of the clock, a server's first term skips a random number of them instead: at most as many as the clock
// adds in a minute.
func (c *Committer) firstOfTerm(last znode.Zxid) znode.Zxid {
	const second = 1 << replica.ZxidTimeShift
	now := time.Now()
	if c.lastNumber == 0 && last >= replica.NextZxid(0, now)+second {
		last += znode.Zxid(second + c.random.Int64N(59*second))
	}
	return replica.NextZxid(last, now)
}

// reservedOps is the number of ops in a transaction that are not available for the keys of active masters and region
// servers (tree.Batch.Registrations).
const reservedOps = replica.MinCheckpointOps + 10

// fullRecordBytes is the size at which a record takes no more writes, so that even a slow store answers regularly.
const fullRecordBytes = 256 << 10

// initPlan gives b an empty plan against v. It reuses the memory of an earlier batch if it can.
func (c *Committer) initPlan(b *batch, v tree.View, first znode.Zxid) {
	if n := len(c.spare); n > 0 {
		old := c.spare[n-1]
		c.spare = c.spare[:n-1]
		old.tree.Reset(v, first)
		clear(old.writes)
		clear(old.results)
		b.batchPlan = batchPlan{old.tree, old.writes[:0], old.results[:0]}
		return
	}
	limits := c.o.Store.Limits()
	t := tree.NewBatch(v, first, tree.Limits{
		Bytes:         limits.Bytes - replica.ReservedBytes,
		TargetBytes:   fullRecordBytes,
		Registrations: max(limits.Ops-reservedOps, 1),
	})
	t.ExtendedTypes = !c.o.PlainTypes
	t.Noted, t.EnforceQuota, t.Exceeded = c.o.Noted, c.o.EnforceQuota, c.o.Exceeded
	b.tree = t
}

// sendable reports whether b has writes, all of them are still awaited, and no session is blocked. A write that has
// ended without an answer must not be performed, and neither must the later writes of its session.
func (c *Committer) sendable(b *batch) bool {
	return len(b.writes) > 0 && c.blocked.empty() &&
		!slices.ContainsFunc(b.writes, func(w *Write) bool { return w.answered.Load() || w.abandoned() })
}

// buildRecord builds b.record from the plan. It returns false if the plan changes nothing.
func (c *Committer) buildRecord(b *batch) bool {
	txns := b.tree.Txns()
	if len(txns) == 0 {
		return false
	}
	c.lastNumber++
	b.record = record.Record{
		Head: record.Head{
			Zxid: b.tree.Next() - 1, Term: b.term, Number: c.lastNumber,
			Writer: record.Writer{ID: c.id, Address: c.o.Address},
		},
		Before: b.head.Zxid, Txns: txns,
	}
	return true
}

// buildTxn builds the ops of b.txn from the plan: the new record, and the other keys that change with it.
func (c *Committer) buildTxn(b *batch) {
	if b.journal = c.journal.registered; !c.buildRecord(b) {
		return
	}
	b.txn.Ops = replica.Ops(&b.record, b.tree.Registrations())
	if gap := (record.Gap{After: b.head.Zxid, Before: b.record.First()}); gap.Before > gap.After+1 {
		b.txn.Ops = append(b.txn.Ops, c.o.Replica.Provenance().With(gap).Put())
	}
	for _, id := range c.o.Replica.Turns("") {
		if id == c.id || slices.Contains(c.servedTurns, id) {
			b.txn.Ops = append(b.txn.Ops, store.Op{Key: store.Key(record.TurnKey(id)), Delete: true})
		}
	}
	c.servedTurns = nil
	if b.isFinal = c.leaving.Load(); b.isFinal {
		source := record.CopySource{Since: time.Now().UnixMilli()}
		b.txn.Ops = append(b.txn.Ops, store.Op{Key: record.SourceKey, Value: source.Append(nil)})
	}
	if b.journal = !b.isFinal && c.useJournal(); b.journal != c.journal.registered {
		meta := record.FormatMeta()
		if b.journal {
			meta = record.JournalMeta(c.journal.id)
		}
		b.txn.Ops = append(b.txn.Ops, store.Op{Key: record.MetaKey, Value: meta})
	}
	if b.checkpoint {
		var checkpoint []store.Op
		c.o.Replica.View(func(v *replica.View) {
			checkpoint = v.Checkpoint(b.record.Zxid, b.txn.Ops, c.o.Store.Limits(), c.o.Sizes)
		})
		b.checkpoint = len(checkpoint) > 0
		b.txn.Ops = append(b.txn.Ops, checkpoint...)
	}
}

// change returns the Change that Watch delivers for b if b was committed at rev.
func (b *batch) change(rev store.Revision) store.Change {
	out := store.Change{Revision: rev, Events: make([]store.Event, len(b.txn.Ops))}
	for i, op := range b.txn.Ops {
		out.Events[i] = store.Event(op)
	}
	return out
}
