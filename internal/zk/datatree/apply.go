package datatree

import (
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file applies transactions to a Tree, as ZooKeeper's DataTree.processTxn does. Applying a change that a fuzzy
// snapshot already contains is harmless.

// Change is one effect of a transaction.
type Change struct {
	record.Change
	// Old is the znode before the change. It is set for a deleted znode, and for those that Tree.KeepOld selects,
	// unless they are outside the tree's scope.
	Old *Node
	// New is the znode after the change, for those that Tree.KeepOld selects. A later step may change or delete it.
	New *Node
	// Why is the reason why an ephemeral znode was deleted, as far as the transaction shows it.
	Why *record.Departure
}

// Apply applies txn to the tree and returns the changes. A tree that is not Whole may already contain some of
// them. Apply clears txn.Digested if the digests differ for a reason that may be harmless (see Agrees).
func (t *Tree) Apply(txn *Txn) []Change {
	done := slices.Grow(t.changeBuf[:0], len(txn.steps))
	t.nodeBuf = t.nodeBuf[:0]
	if len(txn.Clients) > 0 {
		maps.Copy(t.Clients, txn.Clients)
	}
	for i := range txn.steps {
		s := &txn.steps[i]
		if s.Kind == record.SessionEnded { // the transaction does not always list the session's ephemeral znodes
			for _, p := range slices.Sorted(maps.Keys(t.ephemerals[s.ID])) {
				done = t.delete(done, p, txn)
			}
		}
		done = t.apply(done, s, txn)
	}
	if t.Zxid = txn.Zxid; t.scope != nil {
		t.changeBuf = done
	}
	txn.Digested = txn.Digested && (txn.Digest == t.digest || t.nonASCIIPaths == 0)
	return done
}

// apply performs one step, and appends it to done if it changed anything.
func (t *Tree) apply(done []Change, s *step, txn *Txn) []Change {
	c := Change{Change: s.Change}
	switch s.Kind {
	case record.ZnodeCreated:
		if !t.create(s, txn) {
			return done
		}
		if t.KeepOld != nil && t.KeepOld(s.Path) {
			created := s.node(txn)
			c.New = t.copyOf(&created)
			c.New.Data = t.dataFor(c.New, s.Data)
		}
	case record.ZnodeDeleted:
		return t.delete(done, s.Path, txn)
	case record.SessionSet:
		t.Sessions[s.ID] = s.Session.Timeout
	case record.SessionEnded:
		delete(t.Sessions, s.ID)
		delete(t.Clients, s.ID)
	default:
		switch n := t.nodes[s.Path]; {
		case n != nil && t.KeepOld != nil && t.KeepOld(s.Path):
			c.Old = t.copyOf(n)
			t.set(n, s, txn)
			c.New = t.copyOf(n)
		case n != nil:
			t.set(n, s, txn)
		case !t.outsideScope(s.Path):
			return done
		}
	}
	return append(done, c)
}

// copyOf returns a copy of n for a Change.
func (t *Tree) copyOf(n *Node) *Node {
	if t.scope == nil {
		return new(*n)
	}
	t.nodeBuf = append(t.nodeBuf, *n)
	return &t.nodeBuf[len(t.nodeBuf)-1]
}

// set sets the data or the ACL of n.
func (t *Tree) set(n *Node, s *step, txn *Txn) {
	if s.Kind == record.ACLSet {
		n.ACL, n.Aversion = s.ACL, s.number
		delete(t.withoutACL, s.Path)
	} else {
		data := t.dataFor(n, s.Data)
		t.bytes += int64(len(data) - len(n.Data))
		n.Data, n.Version, n.Mzxid, n.Mtime = data, s.number, txn.Zxid, txn.Time
	}
	t.updateDigest(s.Path, n)
}

// node returns the znode that s creates.
func (s *step) node(txn *Txn) Node {
	return Node{Pzxid: txn.Zxid, Node: record.Node{
		Data: s.Data, ACL: s.ACL, Czxid: txn.Zxid, Mzxid: txn.Zxid, Ctime: txn.Time, Mtime: txn.Time, Owner: s.Owner,
	}}
}

func (t *Tree) create(s *step, txn *Txn) bool {
	parentPath := s.Path.Parent()
	parent := t.nodes[parentPath]
	if parent == nil && !t.outsideScope(parentPath) {
		return false
	}
	existing := t.nodes[s.Path]
	if existing != nil {
		existing.ACL = s.ACL
		delete(t.withoutACL, s.Path)
	}
	if parent != nil && (existing == nil || s.adjust) {
		creates := s.number
		if creates == oneMore {
			creates = parent.Creates + 1
		}
		if creates > parent.Creates { // otherwise the parent already reflects this step, or later ones
			parent.Creates, parent.Pzxid = creates, txn.Zxid
			t.updateDigest(parentPath, parent)
		}
	}
	if existing != nil {
		return false
	}
	n := s.node(txn)
	t.putInScope(s.Path, &n)
	return true
}

// delete deletes the znode at p, and appends the change to done if the znode existed.
func (t *Tree) delete(done []Change, p znode.Path, txn *Txn) []Change {
	if parent := t.nodes[p.Parent()]; parent != nil && txn.Zxid > parent.Pzxid {
		parent.Pzxid = txn.Zxid
		t.updateDigest(p.Parent(), parent)
	}
	n := t.nodes[p]
	c := Change{Change: record.Change{Kind: record.ZnodeDeleted, Path: p}, Old: n}
	switch {
	case n == nil && t.outsideScope(p):
		return append(done, c)
	case n == nil:
		return done
	}
	if n.Owner.Kind() == znode.Ephemeral {
		c.Why = t.departure(n, txn)
	}
	t.remove(p, n)
	return append(done, c)
}

// departure returns the reason why txn deletes the ephemeral znode n.
func (t *Tree) departure(n *Node, txn *Txn) *record.Departure {
	owner := n.Owner.Session()
	d := &record.Departure{
		Czxid: n.Czxid, Left: txn.Time, Timeout: t.Sessions[owner], Address: t.Clients[owner].Address,
	}
	switch {
	case txn.Op == proto.OpCloseSession && txn.Request == 0:
		d.Cause = record.CauseExpired
	case txn.Op == proto.OpCloseSession:
		d.Cause = record.CauseClosed
	case txn.Session == owner:
		d.Cause = record.CauseWithdrawn
	default:
		d.Cause, d.By, d.ByAddress = record.CauseDeleted, txn.Session, t.Clients[txn.Session].Address
	}
	return d
}

// Fits reports whether txn can be the next transaction of a tree that is Whole. It helps to detect missing
// transactions: zxids do not reveal them across an election, and not every server sends digests, but most
// transactions depend on earlier ones. Fits checks only the first change of txn.
func (t *Tree) Fits(txn *Txn) bool {
	if len(txn.steps) == 0 || txn.Op == proto.OpCloseSession {
		return true
	}
	s := &txn.steps[0]
	if strings.HasPrefix(string(s.Path), string(znode.ZooKeeper)) { // each server changes these on its own
		return true
	}
	n := t.nodes[s.Path]
	switch s.Kind {
	case record.ZnodeCreated:
		parent := t.nodes[s.Path.Parent()]
		return n == nil && parent != nil && s.number <= parent.Creates+1
	case record.ZnodeDeleted:
		return n != nil
	case record.DataSet:
		return n != nil && s.number <= n.Version+1
	case record.ACLSet:
		return n != nil && s.number <= n.Aversion+1
	default:
		return true
	}
}
