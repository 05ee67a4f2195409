package replica

import (
	"fmt"
	"runtime"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file applies records of the log to the tree, one change at a time, and calls the hooks for each.

// Answer is called when transaction i of a record has been applied, after its events and before those of the next
// transaction. It is also called once before the first transaction, with i = -1. nodes holds the resulting znode of
// each change, or nil if the change leaves none, and is valid only during the call.
type Answer func(i int, nodes []*tree.Node)

// ErrGap means that a record passed to Apply does not follow the last applied record.
var ErrGap = fmt.Errorf("%w: the log has another record before it", store.ErrCompacted)

// Apply advances the tree to c.Revision and calls the hooks. rec is the record in c, or nil if c has none or the tree
// already contains it. For a record that is only in the journal so far, c is the zero Change. The caller must pass each
// change once, and records in log order. Changes without a record may arrive late. answer may be nil.
func (r *Replica) Apply(c store.Change, rec *record.Record, answer Answer) error {
	err := r.apply(c, rec, answer)
	r.waiters.wake()
	return err
}

func (r *Replica) apply(c store.Change, rec *record.Record, answer Answer) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.view
	if rec != nil && rec.Before != v.head.Zxid {
		return fmt.Errorf("%w: 0x%x follows 0x%x, the last one known is 0x%x",
			ErrGap, int64(rec.Zxid), int64(rec.Before), int64(v.head.Zxid))
	}
	for i := range c.Events {
		r.applyMetadata(&c.Events[i])
		if c.Events[i].Key == record.HeadKey {
			v.headRev = c.Revision
		}
	}
	if rec != nil {
		r.applyRecord(rec, answer)
		v.head = rec.Head
		r.addRecent(rec.Head)
		r.digests.add(v.Digest())
	}
	v.rev = max(v.rev, c.Revision)
	r.publish()
	return nil
}

// applyMetadata updates the replica's knowledge of the store's keys, apart from the tree itself.
func (r *Replica) applyMetadata(e *store.Event) {
	v := r.view
	switch kind, _, _ := record.ParseKey(string(e.Key)); kind {
	case record.KindRecord:
		if e.Delete {
			v.pages.dropRecord(record.ZxidOf(string(e.Key)))
		} else {
			v.pages.addRecord(record.ZxidOf(string(e.Key)), len(e.Value))
		}
	case record.KindPage:
		if e.Delete {
			return
		}
		p, err := record.DecodePageHead(e.Value)
		if err != nil {
			r.log.Error().Err(err).Str("key", string(e.Key)).Msg("a stored page cannot be read")
			return
		}
		v.pages.addPage(record.ZxidOf(string(e.Key)), &p)
	case record.KindServer:
		id := string(e.Key[len(record.ServerPrefix):])
		if r.servers[id] = string(e.Value); e.Delete {
			delete(r.servers, id)
		}
	case record.KindRelay:
		r.setSecret(e)
	case record.KindProvenance:
		r.setProvenance(e)
	case record.KindSource:
		r.setSource(e)
	case record.KindReturn:
		servers := string(e.Value)
		if r.formerEnsemble.Store(&servers); e.Delete {
			r.formerEnsemble.Store(nil)
		}
	case record.KindTurn:
		id := string(e.Key[len(record.TurnPrefix):])
		turns := r.Turns(id)
		if !e.Delete {
			turns = append(turns, id)
		}
		r.turns.Store(&turns)
	default:
	}
}

// applyRecord applies the transactions of a record.
func (r *Replica) applyRecord(rec *record.Record, answer Answer) {
	if answer != nil {
		answer(-1, nil)
	}
	r.prefetch(rec)
	zxid := rec.First()
	for i := range rec.Txns {
		t := &rec.Txns[i]
		r.resultNodes = r.resultNodes[:0]
		for j := range t.Changes {
			r.resultNodes = append(r.resultNodes, r.applyChange(&t.Changes[j], zxid, t.Time))
		}
		if answer != nil {
			answer(i, r.resultNodes)
		}
		if r.hooks.Applied != nil {
			r.hooks.Applied(zxid, t, r.numbers(t))
		}
		zxid++
	}
	clear(r.resultNodes)
	r.lastParent = lastParent{}
	for _, s := range r.sessionChanges {
		r.hooks.Session(s.id, s.rec)
	}
	clear(r.sessionChanges)
	r.sessionChanges = r.sessionChanges[:0]
}

// numbers returns the numbers argument of Hooks.Applied for t, which was just applied.
func (r *Replica) numbers(t *record.Txn) []int32 {
	r.numbersBuf = r.numbersBuf[:0]
	for i := range t.Changes {
		number := int32(0)
		switch c, n := &t.Changes[i], r.resultNodes[i]; {
		case n == nil:
		case c.Kind == record.ZnodeCreated:
			if parent := r.view.nodes[c.Path.Parent()]; parent != nil {
				number = parent.Creates
			}
		case c.Kind == record.DataSet:
			number = n.Version
		case c.Kind == record.ACLSet:
			number = n.Aversion
		}
		r.numbersBuf = append(r.numbersBuf, number)
	}
	return r.numbersBuf
}

// sessionChange is the new state of a session.
type sessionChange struct {
	id  znode.SessionID
	rec *record.Session // nil if the session has ended
}

// applyChange applies c and fires its event. It returns the resulting znode, if there is one.
func (r *Replica) applyChange(c *record.Change, zxid znode.Zxid, now int64) *tree.Node {
	v := r.view
	switch c.Kind {
	case record.ZnodeCreated:
		return r.create(c, zxid, now)
	case record.ZnodeDeleted:
		r.remove(c.Path, zxid)
	case record.DataSet, record.ACLSet:
		n := v.nodes[c.Path]
		if n == nil {
			return r.logMismatch(c, zxid)
		}
		v.pages.markChanged(record.PositionOf(c.Path), zxid)
		if c.Kind == record.ACLSet {
			v.setACL(c.Path, n, c.ACL)
			r.hooks.ACL(c.Path)
			return n.Node
		}
		v.setData(c.Path, n, c, zxid, now)
		r.addQuota(c.Path, c.Data)
		r.hooks.Event(znode.EventDataChanged, c.Path, zxid, n.ACL, nil)
		return n.Node
	default:
		v.pages.markChanged(c.Position(), zxid)
		if d := v.set(c); d != nil {
			r.hooks.Departed(c.Ephemeral(), d)
		}
		if c.Kind == record.SessionSet || c.Kind == record.SessionEnded {
			r.sessionChanges = append(r.sessionChanges, sessionChange{c.ID, c.Session})
		}
	}
	return nil
}

func (r *Replica) create(c *record.Change, zxid znode.Zxid, now int64) *tree.Node {
	v := r.view
	parent := v.nodes[c.Path.Parent()]
	if parent == nil || v.nodes[c.Path] != nil {
		return r.logMismatch(c, zxid)
	}
	is := tree.NewNode(c, zxid, now)
	n := v.create(c.Path, &is, parent)
	parent.children = parent.children.with(c.Path.Name())
	r.changeParent(c.Path.Parent(), parent, zxid, (*tree.Node).AddChild)
	v.pages.markChanged(record.PositionOf(c.Path), zxid)
	r.addQuota(c.Path, c.Data)
	r.hooks.Event(znode.EventCreated, c.Path, zxid, n.ACL, parent.ACL)
	return n.Node
}

func (r *Replica) remove(p znode.Path, zxid znode.Zxid) {
	v := r.view
	n, parent := v.nodes[p], v.nodes[p.Parent()]
	if n == nil || parent == nil || n.children != nil {
		r.logMismatch(&record.Change{Kind: record.ZnodeDeleted, Path: p}, zxid)
		return
	}
	v.remove(p, n)
	parent.children = parent.children.without(p.Name())
	r.changeParent(p.Parent(), parent, zxid, (*tree.Node).RemoveChild)
	v.pages.markChanged(record.PositionOf(p), zxid)
	r.hooks.Event(znode.EventDeleted, p, zxid, n.ACL, parent.ACL)
}

// logMismatch logs a change that does not fit the tree, and returns nil. No server writes such a change.
func (r *Replica) logMismatch(c *record.Change, zxid znode.Zxid) *tree.Node {
	r.log.Error().Str("path", string(c.Path)).Int("change", int(c.Kind)).Str("zxid", fmt.Sprintf("0x%x", int64(zxid))).
		Msg("a change in the log does not fit the tree; it is left out")
	return nil
}

// addQuota updates the quotas if the znode at p is part of one, and logs limits that cannot be parsed.
func (r *Replica) addQuota(p znode.Path, data []byte) {
	if err := r.view.addQuota(p, data); err != nil {
		r.log.Warn().Err(err).Str("path", string(p)).Msg("the limits of a quota cannot be read; nothing is limited")
	}
}

// lastParent is the znode whose children the current record has changed last. A record often changes many children of
// one znode. No reader sees the tree in between, so one copy of the parent, and one search for its page, serve all.
type lastParent struct {
	node *tree.Node
	part int // its index in pages.parts
}

// changeParent updates the znode n at p, which has gained or lost a child.
func (r *Replica) changeParent(p znode.Path, n *node, zxid znode.Zxid, change func(*tree.Node, znode.Zxid)) {
	v := r.view
	if n.Node != r.lastParent.node {
		next := *n.Node
		n.Node = &next
		r.lastParent = lastParent{n.Node, v.pages.find(record.PositionOf(p))}
	}
	v.digest -= n.hash()
	change(n.Node, zxid)
	v.digest += n.hash()
	v.pages.parts[r.lastParent.part].markChanged(zxid)
}

// Prefetch loads the znodes at paths into the CPU's cache, for a caller that is about to process them one by one. Its
// loops are so short that the CPU overlaps several cache misses.
func (v *View) Prefetch(paths []znode.Path) {
	var found [32]*node
	for some := range slices.Chunk(paths, len(found)) {
		for i, p := range some {
			found[i] = v.nodes[p]
		}
		for _, n := range found[:len(some)] {
			if n != nil {
				runtime.KeepAlive(len(n.Data) + int(n.Pzxid)) // touch the first field and the last
			}
		}
	}
}

// prefetch calls Prefetch for the znodes that rec changes.
func (r *Replica) prefetch(rec *record.Record) {
	for i := range rec.Txns {
		for j := range rec.Txns[i].Changes {
			r.paths = append(r.paths, rec.Txns[i].Changes[j].Path)
		}
	}
	r.view.Prefetch(r.paths)
	clear(r.paths)
	r.paths = r.paths[:0]
}
