package replay

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file implements Changes, which lists the changes of a znode or a subtree. For a large subtree it reads the logs
// twice: first to find out which znodes change, and then to report the changes with only those znodes in memory.

var _ sourceapi.Historian = (*Quorum)(nil)

// Changes implements sourceapi.Historian. It reports changes up to the point that q shows, and reads the files
// again to do so. Call it only after Follow has reached that point.
func (q *Quorum) Changes(
	ctx context.Context, of sourceapi.ChangeFilter, each func(sourceapi.Change),
) (since time.Time, err error) {
	return q.SomeChanges(ctx, of, nil, func(string, *sourceapi.Change) bool { return true }, each)
}

// SomeChanges is a cheaper Changes. It first shows each change to selects, with its kind, time and author, and reports
// it only if that returns true. Unless paths is nil, selects may choose only changes of those znodes.
func (q *Quorum) SomeChanges(
	ctx context.Context, of sourceapi.ChangeFilter, paths []string,
	selects func(path string, c *sourceapi.Change) bool, each func(sourceapi.Change),
) (since time.Time, err error) {
	if err := znode.Path(of.Path).Validate(); err != nil {
		return since, fmt.Errorf("%q: %w: %w", of.Path, hbasemodel.ErrBadPath, err)
	}
	h := &changeReader{
		budget: budget{ctx, &q.o}, of: of, selects: selects, each: each, ancestors: map[znode.Path]bool{},
	}
	addAncestors(h.ancestors, znode.Path(of.Path))
	if paths != nil {
		h.only = map[znode.Path]bool{}
	}
	for _, p := range paths {
		h.only[znode.Path(p)] = true
		addAncestors(h.ancestors, znode.Path(p))
	}
	err = q.o.read(ctx, func(r *reading) error {
		if err := q.resumeAtPoint(r); err != nil {
			return err
		}
		h.departures, h.since = r.departures(of.Since), time.Time{}
		r.eachEarlier(of.Since, func(earlier *reading) error {
			err := h.read(ctx, earlier)
			h.lastReported = 0 // the next branch has lower zxids
			if err != nil {
				h.since = time.Time{}
			}
			return err
		})
		return h.read(ctx, r)
	})
	if h.since.Before(of.Since) {
		return of.Since, err
	}
	return h.since, err
}

// read reports the changes of one branch.
func (h *changeReader) read(ctx context.Context, r *reading) error {
	from, err := r.files.LogAt(h.of.Since)
	if err != nil {
		return err
	}
	h.changing = nil
	if err = h.readFrom(ctx, r, from, r.loader(h)); !errors.Is(err, errLargeSubtree) {
		return err
	}
	h.tree = nil
	return h.readFrom(ctx, r, from, func(from znode.Zxid) (*datatree.Tree, error) {
		// Only reading a snapshot shows whether it is damaged. So find a good one first, without the subtree's znodes.
		h.changing = newPathSet()
		tree, err := r.files.Tree(from, h)
		if tree == nil {
			return nil, err
		}
		if err := h.findChanging(r, tree); err != nil {
			return nil, err
		}
		return r.files.Tree(from, h)
	})
}

// readFrom reports the changes that follow the last snapshot at or before from.
func (h *changeReader) readFrom(ctx context.Context, r *reading, from znode.Zxid, load loader) error {
	var failed error // the error with the previous snapshot
	return r.fromSnapshot(from, load, func(tree *datatree.Tree) error {
		h.tree, h.owners = tree, map[znode.SessionID]*hbasemodel.Znode{}
		tree.KeepOld = h.needsDetails
		if r.hasUnexplainedGap(failed, tree) {
			h.since = time.Time{}
		}
		if tree.Whole() && h.since.IsZero() {
			h.since = snapshotTime(r.files, tree)
		}
		failed = r.apply(ctx, tree, func(txn *datatree.Txn) {
			at := time.UnixMilli(txn.Time)
			if !tree.Whole() || at.Before(h.of.Since) || txn.Zxid <= h.lastReported {
				h.forgetOwners(tree.Apply(txn))
				return
			}
			if h.since.IsZero() {
				h.since = at
			}
			h.apply(txn)
		})
		return failed
	})
}

// changeReader reports how transactions change the selected znodes.
type changeReader struct {
	budget
	tree         *datatree.Tree
	owners       map[znode.SessionID]*hbasemodel.Znode // caches ownedZnode
	departures   map[record.Ephemeral]*record.Departure
	lastReported znode.Zxid // the last transaction reported, so that none is reported twice
	since        time.Time  // the reports are complete from this time on
	of           sourceapi.ChangeFilter
	selects      func(path string, c *sourceapi.Change) bool
	each         func(sourceapi.Change)
	change       sourceapi.Change // the one that is being reported

	// only has the znodes that may be selected, or is nil for all. ancestors has their ancestors, and the ancestors of
	// of.Path.
	only, ancestors map[znode.Path]bool
	changing        *pathSet // see findChanging; nil unless the subtree is large
}

// needsDetails reports whether the changes of p may be selected.
func (h *changeReader) needsDetails(p znode.Path) bool {
	return h.wants(p) && (h.only == nil || h.only[p])
}

func (h *changeReader) wants(p znode.Path) bool {
	return string(p) == h.of.Path || h.of.Below && znodepaths.Within(string(p), h.of.Path)
}

var changeKinds = map[record.ChangeKind]hbasemodel.ChangeKind{
	record.ZnodeCreated: hbasemodel.ZnodeCreated, record.ZnodeDeleted: hbasemodel.ZnodeDeleted,
	record.DataSet: hbasemodel.DataSet, record.ACLSet: hbasemodel.ACLSet,
}

// apply applies a transaction, and reports its changes.
func (h *changeReader) apply(txn *datatree.Txn) {
	owned, client := h.ownedZnode(txn.Session), h.tree.Client(txn)
	changes := h.tree.Apply(txn)
	h.forgetOwners(changes)
	h.lastReported = txn.Zxid
	if owned == nil { // the transaction may have just created it
		owned = h.ownedZnode(txn.Session)
	}
	for i := range changes {
		c, change := &changes[i], &h.change
		kind, is := changeKinds[c.Kind]
		if !is || !h.wants(c.Path) {
			continue
		}
		*change = sourceapi.Change{
			Kind: kind, Time: time.UnixMilli(txn.Time), Zxid: int64(txn.Zxid),
			Session: hbasemodel.SessionID(txn.Session), Address: client.Address, User: client.User, Owned: owned,
		}
		if !h.selects(string(c.Path), change) {
			continue
		}
		change.Unlisted = h.unlisted(c.Path, changes)
		if c.Old != nil {
			change.Before = withoutChildren(c.Path, c.Old)
		}
		if c.Why != nil {
			d := departureOf(*c, h.departures)
			change.Cause, change.Crashed = d.Cause, d.Crashed
		}
		if c.New != nil {
			change.After = withoutChildren(c.Path, c.New)
		}
		h.each(*change)
	}
}

// unlisted reports whether an ancestor of p was protected during a transaction, which may have deleted it. One that
// is not known counts as protected.
func (h *changeReader) unlisted(p znode.Path, changes []datatree.Change) bool {
	for p != znode.Root {
		p = p.Parent()
		n := h.tree.Node(p)
		for i := 0; n == nil && i < len(changes); i++ {
			if changes[i].Kind == record.ZnodeDeleted && changes[i].Path == p {
				n = changes[i].Old
			}
		}
		if n == nil || !slices.Equal(n.ACL, znode.OpenACL) && !withoutChildren(p, n).Public() {
			return true
		}
	}
	return false
}

// withoutChildren converts a znode, and leaves its number of children at 0.
func withoutChildren(p znode.Path, n *datatree.Node) *hbasemodel.Znode {
	z := Znode(p, n, 0)
	return &z
}

// ownedZnode returns the znode that identifies a session's owner in HBase, or nil if the session has none.
func (h *changeReader) ownedZnode(id znode.SessionID) *hbasemodel.Znode {
	z, known := h.owners[id]
	if known || !h.tree.HasEphemerals(id) {
		return z
	}
	var first znode.Path
	for p := range h.tree.Ephemerals(id) {
		if (first == "" || p < first) && znodepaths.IsServerZnode(string(p), h.o.Roots) {
			first = p
		}
	}
	if first != "" {
		z = withoutChildren(first, h.tree.Node(first))
	}
	h.owners[id] = z
	return z
}

// forgetOwners drops the cached results of ownedZnode for the sessions that the changes affect.
func (h *changeReader) forgetOwners(changes []datatree.Change) {
	for i := range changes {
		c := &changes[i]
		if c.Kind == record.SessionEnded {
			delete(h.owners, c.ID)
		}
		n := c.Old
		if n == nil {
			n = h.tree.Node(c.Path)
		}
		if n != nil && n.Owner.Kind() == znode.Ephemeral && znodepaths.IsServerZnode(string(c.Path), h.o.Roots) {
			delete(h.owners, n.Owner.Session())
		}
	}
}

// errLargeSubtree means that a subtree is too large to load whole, so findChanging must run first.
var errLargeSubtree = errors.New("the subtree is large")

// Holds implements datatree.Scope. A changeReader needs the znodes whose changes it reports in detail, their ancestors,
// and the znodes that identify a session's owner. It also needs the names of ephemeral znodes, because the transaction
// that ends a session may not list those that it deletes.
func (h *changeReader) Holds(p znode.Path, ephemeral bool) datatree.Extent {
	switch {
	case h.needsDetails(p) && (ephemeral || h.changing == nil || h.changing.has(p)):
		return datatree.Full
	case ephemeral && znodepaths.IsServerZnode(string(p), h.o.Roots):
		return datatree.Full
	case ephemeral && h.wants(p), h.ancestors[p]:
		return datatree.Stub
	}
	return datatree.Nothing
}

// Check implements datatree.Scope.
func (h *changeReader) Check(t *datatree.Tree) error {
	if h.only == nil && h.changing == nil && t.Bytes() > h.o.optionalBytes() {
		return errLargeSubtree
	}
	return h.allow(t.Bytes() + h.changing.bytes())
}

// findChanging puts into h.changing the znodes that the report needs beside those of tree: those that are set or
// deleted later on, and the ancestors of all that may change.
func (h *changeReader) findChanging(r *reading, tree *datatree.Tree) (err error) {
	for p := range tree.All() { // the end of a session may delete ephemeral znodes without listing them
		h.changing.addAncestors(p)
	}
	note := func(txn *datatree.Txn) bool {
		for p, kind := range txn.Paths() {
			if !h.wants(p) {
				continue
			}
			if h.changing.addAncestors(p); kind != record.ZnodeCreated {
				h.changing.add(p)
			}
		}
		err = h.allow(h.changing.bytes())
		return txn.Zxid < r.last && err == nil
	}
	if tree.Zxid < r.last {
		_ = r.files.Scan(tree.Zxid, datatree.Everything, note) // the replay reports errors
	}
	return err
}

// pathSet is a compact set of paths. It stores only hashes, so it can have false positives.
type pathSet struct {
	seed   maphash.Seed
	hashes map[uint64]struct{}
}

func newPathSet() *pathSet { return &pathSet{maphash.MakeSeed(), map[uint64]struct{}{}} }

// add adds p, and reports whether it is new.
func (s *pathSet) add(p znode.Path) bool {
	before := len(s.hashes)
	s.hashes[maphash.String(s.seed, string(p))] = struct{}{}
	return len(s.hashes) > before
}

func (s *pathSet) addAncestors(p znode.Path) {
	for p != znode.Root && s.add(p.Parent()+"/") { // the entry with a slash marks that the ancestors were added
		p = p.Parent()
		s.add(p)
	}
}

func (s *pathSet) has(p znode.Path) bool {
	_, has := s.hashes[maphash.String(s.seed, string(p))]
	return has
}

func (s *pathSet) bytes() int64 {
	const perHash = 24
	if s == nil {
		return 0
	}
	return perHash * int64(len(s.hashes))
}
