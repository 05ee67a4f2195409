package commit

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// applier is the one way to the replica. A record comes with the store's Watch, and one of this
// server's own also when its Commit returns, in any order: whichever is first answers the writes.
type applier struct {
	c *Committer

	mu   sync.Mutex
	sent []*batch         // whose outcome is not known, in order
	own  []store.Revision // that the replica has, and the Watch is still to bring

	// forwarded are the writes that the writer of a term was asked to do, by their numbers, and has
	// not done. It may do them until the term has ended, whoever they wait for by then.
	forwarded map[uint64]*Write
	number    uint64 // of the last one
	term      znode.Zxid
	done      int // how many were done, ever
}

// sending announces a batch that is about to be sent.
func (a *applier) sending(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sent = append(a.sent, b)
}

func (a *applier) remove(b *batch) {
	a.sent = slices.DeleteFunc(a.sent, func(o *batch) bool { return o == b })
}

// committed brings a batch that was committed at rev to the replica, and has its writes answered.
func (a *applier) committed(b *batch, rev store.Revision) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.remove(b)
	switch {
	case b.applied:
	case a.c.o.Replica.Zxid() >= b.record.Zxid:
		a.answerLoaded(b)
	default:
		a.own = append(a.own, rev)
		a.applyOwn(b, b.change(rev), &b.record)
	}
	b.applied = true
}

// journaled brings a batch whose record is in the journal to the replica, and has its writes answered.
func (a *applier) journaled(b *batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applyOwn(b, store.Change{}, &b.record)
}

// applyOwn applies what this server has stored. If the replica refuses that, its tree is not the
// one that the record was planned on, and nothing that it answers can be trusted any more.
func (a *applier) applyOwn(b *batch, change store.Change, rec *record.Record) {
	err := a.c.o.Replica.Apply(change, rec, a.answers(b, b.head.Zxid))
	if err == nil {
		return
	}
	a.c.o.Diverged(err)
	for _, w := range b.writes {
		a.c.answer(w, Outcome{Err: fmt.Errorf("%w: %w", store.ErrUnknown, err)})
	}
}

// transferred notes that the store has the records of the journal that b has brought there at rev.
func (a *applier) transferred(b *batch, rev store.Revision) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.remove(b)
	if !b.applied {
		a.own = append(a.own, rev)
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

// refused takes out a batch that the store says it has not committed, with the replica caught up.
// applied is true if an attempt before was committed all the same, and the writes are answered.
// Without known nobody can tell any more.
func (a *applier) refused(b *batch) (applied, known bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.remove(b)
	if b.applied || len(b.record.Txns) == 0 || a.c.o.Replica.Zxid() < b.record.Zxid {
		return b.applied, true
	}
	if b.applied, known = a.c.o.Replica.Wrote(b.record.Head); b.applied {
		a.answerLoaded(b)
	}
	return b.applied, known
}

// unchanged has the writes of a batch answered that changes nothing, if the replica is where that
// was planned.
func (a *applier) unchanged(b *batch) (done bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.remove(b)
	a.c.o.Replica.View(func(v *replica.View) {
		if done = v.Zxid() == b.head.Zxid; done {
			a.answers(b, v.Zxid())(-1, nil)
		}
	})
	return done
}

// changed brings a change of the Watch to the replica.
func (a *applier) changed(change store.Change) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	err := a.apply(change)
	if err == nil {
		a.c.o.Replica.See(change.Revision)
	}
	return err
}

func (a *applier) apply(change store.Change) error {
	for len(a.own) > 0 && a.own[0] < change.Revision {
		a.own = a.own[1:]
	}
	if len(a.own) > 0 && a.own[0] == change.Revision {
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
		a.c.queue.wake() // run may wait for the end of the term
	}
	return nil
}

// applyTransfer takes notice of a change with a record that the replica has already, from the journal.
func (a *applier) applyTransfer(change store.Change, rec *record.Record) error {
	i := slices.IndexFunc(a.sent, func(b *batch) bool { return b.transfer && &b.record == rec })
	if i < 0 {
		return nil
	}
	a.sent[i].applied = true
	return a.c.o.Replica.Apply(change, nil, nil)
}

// load brings the replica to what was read of the store. Of writes that were forwarded nobody
// can tell what became of them if the log does not go back so far.
func (a *applier) load(all *replica.Loaded) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, b := range a.sent {
		b.applied = b.applied || b.transfer && all.Zxid() >= b.record.Zxid
	}
	if a.c.o.Replica.Adopt(all, a.answer) {
		for _, w := range a.inOrder() {
			a.c.answer(w, Outcome{Err: fmt.Errorf("%w: the log does not go back to it", store.ErrUnknown)})
		}
	}
}

// recordOf returns the record in a change, nil if there is none. One that this server has sent
// need not be decoded.
func (a *applier) recordOf(change store.Change) (*record.Record, error) {
	for i := range change.Events {
		e := &change.Events[i]
		if kind, _, _ := record.ParseKey(string(e.Key)); kind != record.KindRecord || e.Delete {
			continue
		}
		for _, b := range a.sent {
			if slices.ContainsFunc(b.txn.Ops, func(op store.Op) bool { return op.Key == e.Key && bytes.Equal(op.Value, e.Value) }) {
				return &b.record, nil
			}
		}
		return record.DecodeRecord(e.Value)
	}
	return nil, nil
}

// answer returns what answers the writes in a record: this server's own, or, in that of another
// server, those that it has forwarded.
func (a *applier) answer(rec *record.Record) replica.Answer {
	if i := slices.IndexFunc(a.sent, func(b *batch) bool { return b.record.Head == rec.Head }); i >= 0 {
		b := a.sent[i]
		b.applied = true
		return a.answers(b, b.head.Zxid)
	}
	return func(i int, nodes []*tree.Node) {
		if i < 0 || rec.Txns[i].ForwardedBy.Server != a.c.id {
			return
		}
		t := &rec.Txns[i]
		if w := a.forwarded[t.ForwardedBy.Number]; w != nil {
			delete(a.forwarded, t.ForwardedBy.Number)
			a.done++
			a.c.counts.forwarded.Add(1)
			a.c.answer(w, Outcome{Result: tree.Answer(w.Request.Op, t, nodes), Zxid: rec.First() + znode.Zxid(i)})
		}
	}
}

// answers returns what answers the writes of b: each behind its transaction, and those that
// changed nothing behind the one before. zxid is the last one before b.
func (a *applier) answers(b *batch, zxid znode.Zxid) replica.Answer {
	next := 0
	return func(i int, nodes []*tree.Node) {
		if i >= 0 {
			zxid = b.record.First() + znode.Zxid(i)
			w := b.writes[next]
			a.c.answer(w, Outcome{Result: tree.Answer(w.Request.Op, &b.record.Txns[i], nodes), Zxid: zxid})
			next++
		}
		for ; next < len(b.writes) && !b.results[next].Logged; next++ {
			a.c.answer(b.writes[next], Outcome{Result: b.results[next], Zxid: zxid})
		}
	}
}

// answerLoaded answers the writes of a batch that the replica has got by being loaded anew: what is
// known of their znodes is what they are by now.
func (a *applier) answerLoaded(b *batch) {
	a.c.o.Replica.View(func(v *replica.View) {
		answer := a.answers(b, v.Zxid())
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

// startTerm begins to forward writes to the writer of a term. None of the terms before, which have
// ended, will be done any more.
func (a *applier) startTerm(term znode.Zxid) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.forwarded, a.term = map[uint64]*Write{}, term
}

// forward notes that writes are about to be forwarded, and gives them their numbers.
func (a *applier) forward(writes []*Write) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range writes {
		a.number++
		w.forwarded, w.Request.ForwardedBy = a.term, record.Forwarder{Server: a.c.id, Number: a.number}
		a.forwarded[a.number] = w
	}
}

// count returns how many writes are forwarded and not done, and how many were done ever.
func (a *applier) count() (forwarded, done int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.forwarded), a.done
}

// unanswered returns the writes that are forwarded and not answered, in order. It forgets those for
// which nobody waits any more.
func (a *applier) unanswered() []*Write {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.forwarded, func(_ uint64, w *Write) bool { return w.answered.Load() })
	return a.inOrder()
}

func (a *applier) inOrder() []*Write {
	return slices.SortedFunc(maps.Values(a.forwarded), func(v, w *Write) int { return cmp.Compare(v.Request.ForwardedBy.Number, w.Request.ForwardedBy.Number) })
}
