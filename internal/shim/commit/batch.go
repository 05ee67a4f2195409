package commit

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// batch is a record on its way into the log, and the writes that it answers.
type batch struct {
	before *batch // under way while this one is planned on its outcome; nil: none
	planned
	full bool

	head record.Head    // of the record before
	rev  store.Revision // of record.HeadKey, which holds it
	term znode.Zxid     // that the record will be of
	// beginsTerm: it is the first of that term.
	beginsTerm bool
	// record has no Txns if nothing is to be written: then the results are true if head still
	// names the last record.
	record     record.Record
	checkpoint bool // it carries a page, or deletes what is old
	last       bool // nobody writes behind it
	journal    bool // behind it, the store knows of the journal
	transfer   bool // it brings the store what is in the journal, and answers nobody
	txn        store.Txn
	sent       time.Time
	replied    chan reply // size 1

	applied bool // under applier.mu: the replica has it, and the writes are answered
}

// planned are writes, and what they lead to.
type planned struct {
	tree    *tree.Batch // nil: nothing was planned yet
	writes  []*Write
	results []tree.Result
}

// reply is what the store said of a batch.
type reply struct {
	rev  store.Revision
	err  error
	took time.Duration
}

// plan adds to b those of the waiting writes, which start with the ones that it has
// already, that fit.
func (c *Committer) plan(b *batch, waiting []*Write) {
	most := min(c.limit, len(waiting))
	if b.full || len(b.writes) >= most {
		return
	}
	c.o.Replica.View(func(v *replica.View) {
		c.show(b, v)
		c.prefetch(v, waiting[len(b.writes):most])
		for _, w := range waiting[len(b.writes):most] {
			var r tree.Result
			// Answered are those that somebody has given up, or that the replica knows of by now.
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

// prefetch has v fetch the znodes that writes are about.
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

// show has b planned against v and, over it, what the batch before will change. If the
// replica got another server's record meanwhile, b does not land.
func (c *Committer) show(b *batch, v *replica.View) {
	var view tree.View = v
	if b.before != nil {
		b.before.tree.SetView(v)
		view = b.before.tree
	}
	if b.tree != nil {
		b.tree.SetView(view)
		return
	}
	if b.before == nil {
		b.head, b.rev = v.Head()
	} else {
		b.head = b.before.record.Head // its revision is known when it has landed
	}
	first := b.head.Zxid + 1
	b.beginsTerm = b.head.Writer.ID != c.id || c.endsTerm && (b.before == nil || !b.before.beginsTerm)
	if b.term = b.head.Term; b.beginsTerm {
		first = replica.NextZxid(max(b.head.Zxid, c.o.Floor), time.Now())
		b.term = first
	}
	c.equip(b, view, first)
}

// otherOps is how many ops a transaction may have beside those of offices.
const otherOps = replica.MinCheckpointOps + 10

// recordSize is from how many bytes on a record takes no more: a slow store is to answer now and
// then.
const recordSize = 256 << 10

// equip gives b an empty plan against v: in the memory of one that has served, if there is one.
func (c *Committer) equip(b *batch, v tree.View, first znode.Zxid) {
	if n := len(c.spare); n > 0 {
		old := c.spare[n-1]
		c.spare = c.spare[:n-1]
		old.tree.Reset(v, first)
		clear(old.writes)
		clear(old.results)
		b.planned = planned{old.tree, old.writes[:0], old.results[:0]}
		return
	}
	limits := c.o.Store.Limits()
	t := tree.NewBatch(v, first, tree.Limits{Bytes: limits.Bytes - replica.Spare, Enough: recordSize, Offices: max(limits.Ops-otherOps, 1)})
	t.ExtendedTypes = !c.o.PlainTypes
	t.Noted, t.EnforceQuota, t.Exceeded = c.o.Noted, c.o.EnforceQuota, c.o.Exceeded
	b.tree = t
}

// sendable reports whether there is anything in b, and still somebody who waits for all of
// it: what has ended without an answer must not be done, nor what its session wrote behind it.
func (c *Committer) sendable(b *batch) bool {
	return len(b.writes) > 0 && c.blocked.empty() && !slices.ContainsFunc(b.writes, func(w *Write) bool { return w.answered.Load() })
}

// makeRecord makes the record of what was planned; false: that changes nothing.
func (c *Committer) makeRecord(b *batch) bool {
	txns := b.tree.Txns()
	if len(txns) == 0 {
		return false
	}
	c.number++
	b.record = record.Record{
		Head: record.Head{
			Zxid: b.tree.Next() - 1, Term: b.term, Number: c.number,
			Writer: record.Writer{ID: c.id, Address: c.o.Address},
		},
		Before: b.head.Zxid, Txns: txns,
	}
	return true
}

// finish makes the transaction for what was planned: if head still names the last record, the new one is written, and
// with it what else is to change.
func (c *Committer) finish(b *batch) {
	b.txn.Compares = []store.Compare{{Key: record.HeadKey, ModRevision: b.rev, Value: b.head.Append(nil)}}
	if b.journal = c.journal.noted; !c.makeRecord(b) {
		return
	}
	b.txn.Ops = replica.Ops(&b.record, b.tree.Offices())
	for _, id := range c.o.Replica.Turns("") {
		if id == c.id || slices.Contains(c.turns, id) {
			b.txn.Ops = append(b.txn.Ops, store.Op{Key: store.Key(record.TurnKey(id)), Delete: true})
		}
	}
	c.turns = nil
	if b.last = c.leaving.Load(); b.last {
		source := record.CopySource{Since: time.Now().UnixMilli()}
		b.txn.Ops = append(b.txn.Ops, store.Op{Key: record.SourceKey, Value: source.Append(nil)})
	}
	if b.journal = !b.last && c.useJournal(); b.journal != c.journal.noted {
		meta := record.FormatMeta()
		if b.journal {
			meta = record.JournalMeta(c.journal.id)
		}
		b.txn.Ops = append(b.txn.Ops, store.Op{Key: record.MetaKey, Value: meta})
	}
	if b.checkpoint {
		var upkeep []store.Op
		c.o.Replica.View(func(v *replica.View) { upkeep = v.Checkpoint(b.record.Zxid, b.txn.Ops, c.o.Store.Limits(), c.o.Sizes) })
		b.checkpoint = len(upkeep) > 0
		b.txn.Ops = append(b.txn.Ops, upkeep...)
	}
}

// change is what the Watch says of b, committed at rev.
func (b *batch) change(rev store.Revision) store.Change {
	out := store.Change{Revision: rev, Events: make([]store.Event, len(b.txn.Ops))}
	for i, op := range b.txn.Ops {
		out.Events[i] = store.Event(op)
	}
	return out
}
