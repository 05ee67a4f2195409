package past

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/root"
	"github.com/hquorum/hquorum/internal/history"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

var _ hbasemodel.Historian = (*Quorum)(nil)

// Changes implements hbasemodel.Historian. It reports changes up to the point that q shows, and reads the files
// again to do so. Call it only after Follow has reached that point.
func (q *Quorum) Changes(
	ctx context.Context, of hbasemodel.Changed, each func(hbasemodel.Change),
) (since time.Time, err error) {
	if err := znode.Path(of.Path).Validate(); err != nil {
		return since, fmt.Errorf("%q: %w: %w", of.Path, hbasemodel.ErrBadPath, err)
	}
	h := &historian{of: of, roots: q.o.Roots, each: each}
	err = q.o.read(ctx, func(r *reading) error {
		q.set(func() { r.end, r.last = q.end, q.last })
		if r.runs, err = history.Covered(q.o.historyDir()); err != nil {
			return err
		}
		h.left, h.since = r.departures(of.Since), time.Time{}
		r.eachEarlier(of.Since, func(earlier *reading) error {
			err := h.read(ctx, earlier)
			h.reported = 0 // the next branch has lower zxids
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
func (h *historian) read(ctx context.Context, r *reading) error {
	from, err := r.files.LogAt(h.of.Since)
	if err != nil {
		return err
	}
	var failed error // with the previous tree
	return r.fromSnapshot(from, func(tree *datatree.Tree) error {
		h.tree = tree
		if r.unexplained(failed, tree) {
			h.since = time.Time{}
		}
		if tree.Whole() && h.since.IsZero() {
			h.since = madeAt(r.files, tree)
		}
		failed = r.apply(ctx, tree, func(txn *datatree.Txn) {
			at := time.UnixMilli(txn.Time)
			if !tree.Whole() || at.Before(h.of.Since) || txn.Zxid <= h.reported {
				tree.Apply(txn)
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

// historian reports how transactions change the selected znodes.
type historian struct {
	tree     *datatree.Tree
	left     map[record.Ephemeral]*record.Departure
	reported znode.Zxid // the last transaction reported, so that none is reported twice
	since    time.Time  // from when the reports are complete
	of       hbasemodel.Changed
	roots    []string
	each     func(hbasemodel.Change)
}

func (h *historian) wants(p znode.Path) bool {
	return string(p) == h.of.Path || h.of.Below && root.Within(string(p), h.of.Path)
}

var kinds = map[record.ChangeKind]hbasemodel.ChangeKind{
	record.ZnodeCreated: hbasemodel.ZnodeCreated, record.ZnodeDeleted: hbasemodel.ZnodeDeleted,
	record.DataSet: hbasemodel.DataSet, record.ACLSet: hbasemodel.ACLSet,
}

// apply applies a transaction, and reports its changes.
func (h *historian) apply(txn *datatree.Txn) {
	h.tree.KeepOld = h.needsOld
	owned, client := h.owned(txn.Session), h.tree.Client(txn)
	changes := h.tree.Apply(txn)
	h.reported = txn.Zxid
	if owned == nil { // the transaction may have just created it
		owned = h.owned(txn.Session)
	}
	for _, c := range changes {
		kind, is := kinds[c.Kind]
		if !is || !h.wants(c.Path) {
			continue
		}
		change := hbasemodel.Change{
			Kind: kind, Time: time.UnixMilli(txn.Time), Zxid: int64(txn.Zxid),
			Session: hbasemodel.SessionID(txn.Session), Address: client.Address, User: client.User, Owned: owned,
			Unlisted: h.unlisted(c.Path, changes),
		}
		if c.Old != nil {
			change.Before = withoutChildren(c.Path, c.Old)
		}
		if c.Why != nil {
			d := departed(c, h.left)
			change.Cause, change.Crashed = d.Cause, d.Crashed
		}
		if c.New != nil {
			change.After = withoutChildren(c.Path, c.New)
		}
		h.each(change)
	}
}

// needsOld selects the znodes that are wanted, and their ancestors.
func (h *historian) needsOld(p znode.Path) bool { return h.wants(p) || root.Within(h.of.Path, string(p)) }

// unlisted reports whether an ancestor of p was protected during a transaction, which may have deleted it.
func (h *historian) unlisted(p znode.Path, changes []datatree.Change) bool {
	for p != znode.Root {
		p = p.Parent()
		n := h.tree.Node(p)
		for i := 0; n == nil && i < len(changes); i++ {
			if changes[i].Path == p {
				n = changes[i].Old
			}
		}
		if n != nil && !slices.Equal(n.ACL, znode.OpenACL) && !withoutChildren(p, n).Public() {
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

// owned returns the znode that identifies a session's owner in HBase, or nil if the session has none.
func (h *historian) owned(id znode.SessionID) *hbasemodel.Znode {
	for _, p := range slices.Sorted(h.tree.Ephemerals(id)) {
		if root.Noted(string(p), h.roots) {
			return withoutChildren(p, h.tree.Node(p))
		}
	}
	return nil
}
