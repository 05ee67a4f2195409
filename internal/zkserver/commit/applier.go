package commit

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// applier makes all changes to the replica. Every record arrives through the store's Watch. This server's own records
// also arrive when Commit returns, which may be earlier or later. The first arrival answers the writes.
type applier struct {
	c *Committer

	// mu guards the fields below. It is held while the replica changes, so it is taken before the replica's lock.
	mu   sync.Mutex
	sent []*batch // batches whose outcome is not yet known, oldest first
	// ownRevs holds the revisions that were applied when Commit returned, oldest first, so that apply can skip them
	// when Watch delivers them.
	ownRevs []store.Revision

	// forwarded holds, by number, the writes that were forwarded to the writer and have not yet appeared in the log.
	// The writer may perform them until its term ends, even if nobody waits for them any more.
	forwarded  map[uint64]*Write
	lastNumber uint64     // the number of the last forwarded write; never reused, even in a new term
	term       znode.Zxid // the term in which all writes in forwarded were sent
	completed  int        // the total number of forwarded writes that have appeared in the log
}

// track registers a batch that is about to be sent.
func (a *applier) track(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sent = append(a.sent, b)
}

// forget stops tracking a batch whose writes it must no longer answer.
func (a *applier) forget(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.untrack(b)
}

func (a *applier) untrack(b *batch) {
	a.sent = slices.DeleteFunc(a.sent, func(o *batch) bool { return o == b })
}

// applyCommitted applies a batch that was committed at rev, and answers its writes.
func (a *applier) applyCommitted(b *batch, rev store.Revision) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.untrack(b)
	switch {
	case b.applied:
	case a.c.o.Replica.Zxid() >= b.record.Zxid:
		a.answerLoaded(b)
	default:
		a.ownRevs = append(a.ownRevs, rev)
		a.applyOwn(b, b.change(rev), &b.record)
	}
	b.applied = true
}

// applyJournaled applies a batch whose record is in the journal, and answers its writes.
func (a *applier) applyJournaled(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applyOwn(b, store.Change{}, &b.record)
}

// applyOwn applies a record that this server has stored. If the replica rejects it, then the replica's tree is not the
// one on which the record was planned, and none of its answers can be trusted any more.
func (a *applier) applyOwn(b *batch, change store.Change, rec *record.Record) {
	err := a.c.o.Replica.Apply(change, rec, a.answerFunc(b, b.head.Zxid))
	if err == nil {
		return
	}
	a.c.o.Diverged(err)
	for _, w := range b.writes {
		a.c.endWrite(w, Outcome{Err: fmt.Errorf("%w: %w", store.ErrUnknown, err)})
	}
}

// confirmTransfer records that the transfer b, which holds records from the journal, was committed at rev.
func (a *applier) confirmTransfer(b *batch, rev store.Revision) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.untrack(b)
	if !b.applied {
		a.ownRevs = append(a.ownRevs, rev)
		a.applyOwn(b, b.change(rev), nil)
		b.applied = true
	}
}

// hasApplied reports whether the replica knows that b is in the store.
func (a *applier) hasApplied(b *batch) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return b.applied
}

// resolve stops tracking a batch for which the store has returned an error. After a conflict, the replica must have
// caught up first. If an earlier attempt was committed after all, applied is true and the writes are answered. known is
// false if the outcome can no longer be determined.
func (a *applier) resolve(b *batch) (applied, known bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.untrack(b)
	if b.applied || len(b.record.Txns) == 0 || a.c.o.Replica.Zxid() < b.record.Zxid {
		return b.applied, true
	}
	if b.applied, known = a.c.o.Replica.HasRecord(b.record.Head); b.applied {
		a.answerLoaded(b)
	}
	return b.applied, known
}

// answerUnchanged answers the writes of a batch that changes nothing, provided that the replica is still in the state
// on which the batch was planned. It reports whether it did.
func (a *applier) answerUnchanged(b *batch) (done bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.untrack(b)
	a.c.o.Replica.View(func(v *replica.View) {
		if done = v.Zxid() == b.head.Zxid; done {
			a.answerFunc(b, v.Zxid())(-1, nil)
		}
	})
	return done
}

// applyWatched applies a change from the store's Watch.
func (a *applier) applyWatched(change store.Change) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	err := a.apply(change)
	if err == nil {
		a.c.o.Replica.MarkSeen(change.Revision)
	}
	return err
}

func (a *applier) apply(change store.Change) error {
	for len(a.ownRevs) > 0 && a.ownRevs[0] < change.Revision {
		a.ownRevs = a.ownRevs[1:]
	}
	if len(a.ownRevs) > 0 && a.ownRevs[0] == change.Revision {
		return nil
	}
	rec, err := a.recordOf(change)
	switch {
	case err != nil:
		return err
	case rec == nil:
		return a.c.o.Replica.Apply(change, nil, nil)
	case rec.Zxid <= a.c.o.Replica.Zxid():
		return a.applyTransfer(change, rec)
	}
	if err := a.c.o.Replica.Apply(change, rec, a.answer(rec)); err != nil {
		return err
	}
	if rec.Term != a.term {
		a.c.queue.wake() // run may be waiting for the term to end
	}
	return nil
}

// applyTransfer handles a change whose record the replica has already applied from the journal.
func (a *applier) applyTransfer(change store.Change, rec *record.Record) error {
	i := slices.IndexFunc(a.sent, func(b *batch) bool { return b.transfer && &b.record == rec })
	if i < 0 {
		return nil
	}
	a.sent[i].applied = true
	return a.c.o.Replica.Apply(change, nil, nil)
}

// load updates the replica from a full read of the store. If the log no longer reaches back to the replica's last
// record, the outcome of the forwarded writes is unknown.
func (a *applier) load(all *replica.Loaded) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range a.sent {
		b.applied = b.applied || b.transfer && all.Zxid() >= b.record.Zxid
	}
	if a.c.o.Replica.Adopt(all, a.answer) {
		for _, w := range a.sortedForwarded() {
			a.c.endWrite(w, Outcome{Err: fmt.Errorf("%w: the log does not go back that far", store.ErrUnknown)})
		}
	}
}

// recordOf returns the record in a change, or nil if there is none. It avoids decoding a record that this server sent.
func (a *applier) recordOf(change store.Change) (*record.Record, error) {
	for i := range change.Events {
		e := &change.Events[i]
		if kind, _, _ := record.ParseKey(string(e.Key)); kind != record.KindRecord || e.Delete {
			continue
		}
		for _, b := range a.sent {
			if slices.ContainsFunc(b.txn.Ops, func(op store.Op) bool {
				return op.Key == e.Key && bytes.Equal(op.Value, e.Value)
			}) {
				return &b.record, nil
			}
		}
		return record.DecodeRecord(e.Value)
	}
	return nil, nil
}

// answer returns a function that answers this server's writes in rec: those of its own batch, or those that it has
// forwarded if another server wrote rec.
func (a *applier) answer(rec *record.Record) replica.Answer {
	if i := slices.IndexFunc(a.sent, func(b *batch) bool { return b.record.Head == rec.Head }); i >= 0 {
		b := a.sent[i]
		b.applied = true
		return a.answerFunc(b, b.head.Zxid)
	}
	return func(i int, nodes []*tree.Node) {
		if i < 0 || rec.Txns[i].ForwardedBy.Server != a.c.id {
			return
		}
		t := &rec.Txns[i]
		if w := a.forwarded[t.ForwardedBy.Number]; w != nil {
			delete(a.forwarded, t.ForwardedBy.Number)
			a.completed++
			a.c.counts.forwarded.Add(1)
			a.c.endWrite(w, Outcome{Result: tree.Answer(w.Request.Op, t, nodes), Zxid: rec.First() + znode.Zxid(i)})
		}
	}
}

// answerFunc returns a function that answers the writes of b. Each write is answered after its transaction, and a write
// that changed nothing after the preceding transaction. zxid is the last zxid before b.
func (a *applier) answerFunc(b *batch, zxid znode.Zxid) replica.Answer {
	b.answeredAt = time.Now()
	next := 0
	return func(i int, nodes []*tree.Node) {
		if i >= 0 {
			zxid = b.record.First() + znode.Zxid(i)
			w := b.writes[next]
			a.c.endWrite(w, Outcome{Result: tree.Answer(w.Request.Op, &b.record.Txns[i], nodes), Zxid: zxid})
			next++
		}
		for ; next < len(b.writes) && !b.results[next].Logged; next++ {
			a.c.endWrite(b.writes[next], Outcome{Result: b.results[next], Zxid: zxid})
		}
	}
}

// answerLoaded answers the writes of a batch that reached the replica through a reload. The answers show the current
// state of the znodes, since their state right after each write is not known.
func (a *applier) answerLoaded(b *batch) {
	a.c.o.Replica.View(func(v *replica.View) {
		answer := a.answerFunc(b, v.Zxid())
		answer(-1, nil)
		for i := range b.record.Txns {
			var nodes []*tree.Node
			for _, c := range b.record.Txns[i].Changes {
				nodes = append(nodes, v.Node(c.Path))
			}
			answer(i, nodes)
		}
	})
}

// startTerm prepares to forward writes to the writer of a term. It forgets the writes of earlier terms, which have
// ended and will never perform them.
func (a *applier) startTerm(term znode.Zxid) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.forwarded, a.term = map[uint64]*Write{}, term
}

// forward numbers and registers writes that are about to be forwarded.
func (a *applier) forward(writes []*Write) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range writes {
		a.lastNumber++
		w.forwardedInTerm, w.Request.ForwardedBy = a.term, record.Forwarder{Server: a.c.id, Number: a.lastNumber}
		a.forwarded[a.lastNumber] = w
	}
}

// count returns the number of forwarded writes that are outstanding, and the total number that have completed.
func (a *applier) count() (forwarded, completed int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.forwarded), a.completed
}

// unanswered returns the forwarded writes that are not yet answered, in order. It forgets those that have already
// ended.
func (a *applier) unanswered() []*Write {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.forwarded, func(_ uint64, w *Write) bool { return w.answered.Load() })
	return a.sortedForwarded()
}

func (a *applier) sortedForwarded() []*Write {
	return slices.SortedFunc(maps.Values(a.forwarded), func(v, w *Write) int {
		return cmp.Compare(v.Request.ForwardedBy.Number, w.Request.ForwardedBy.Number)
	})
}
