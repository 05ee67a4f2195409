package replica

import (
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file writes a complete tree into a store that has none: for a new quorum, a restore, an import or a conversion.
// The pages are written first, and one final transaction makes them the tree.

// Image is a complete tree, ready to be written to a store that has no tree in the current format.
type Image struct {
	view      *View
	last      znode.Zxid // the last zxid that the tree has used
	itemsDone int        // the number of items that Pages has yielded
	empty     bool       // it comes from NewTree
	// Copy means that the tree will continue as a copy of a ZooKeeper ensemble's. Pages then omits
	// View.RegistrationOps.
	Copy bool
}

// NewTree returns the initial tree of a new quorum.
func NewTree() *Image {
	image := ImageOf(func(yield func(znode.Path, tree.Node) bool) {
		for _, z := range record.BuiltIn() {
			if !yield(z.Path, tree.Node{Node: z.Node}) {
				return
			}
		}
	}, map[znode.SessionID]*record.Session{}, 0)
	image.empty = true
	return image
}

// ImageOf returns a tree with the given znodes and sessions. last is the zxid that precedes the first record, which
// First or FirstAt creates.
func ImageOf(
	nodes iter.Seq2[znode.Path, tree.Node], sessions map[znode.SessionID]*record.Session, last znode.Zxid,
) *Image {
	c := newContents()
	for p, n := range nodes {
		c.add(p, &n)
	}
	c.sessions = sessions
	return &Image{view: c.view(New(zerolog.Nop(), Hooks{})), last: last}
}

// Znodes returns the number of znodes.
func (i *Image) Znodes() int { return len(i.view.nodes) }

// PercentDone returns the progress of Pages, in percent.
func (i *Image) PercentDone() int {
	v := i.view
	return 100 * i.itemsDone / max(len(v.nodes)+len(v.sessions)+len(v.arrivals)+len(v.departures), 1)
}

// Pages yields the puts that store the tree: its pages and, unless Copy is set, View.RegistrationOps. They may be
// committed separately and in any order. They have no effect until the ops of First are committed.
func (i *Image) Pages() iter.Seq[store.Op] {
	return func(yield func(store.Op) bool) {
		v := i.view
		if !i.Copy {
			for _, op := range v.RegistrationOps() {
				if !yield(op) {
					return
				}
			}
		}
		v.head.Zxid = i.last
		v.pages.parts = []part{{firstMissing: 1}}
		for name := znode.Zxid(1); ; name++ {
			at, first := v.pages.oldest()
			if first == 0 {
				return
			}
			p, _ := v.page(at, Sizes{}.withDefaults().Page)
			if !yield(store.Op{Key: store.Key(record.PageKey(name)), Value: p.Append(nil)}) {
				return
			}
			v.pages.addPage(name, p)
			i.itemsDone += len(p.Items)
		}
	}
}

// First returns the ops that atomically turn the stored pages into a tree. They include the first record, whose zxid is
// greater than floor.
func (i *Image) First(now time.Time, floor znode.Zxid) []store.Op {
	return i.FirstAt(now, NextZxid(max(i.last, floor), now))
}

// FirstAt is like First, but gives the record the specified zxid.
func (i *Image) FirstAt(now time.Time, zxid znode.Zxid) []store.Op {
	r := record.Record{
		Head:   record.Head{Zxid: zxid, Term: zxid, Writer: record.Writer{ID: rand.Text()}},
		Before: i.last, Txns: []record.Txn{{Time: now.UnixMilli()}},
	}
	ops := append(Ops(&r, nil), store.Op{Key: record.MetaKey, Value: record.FormatMeta()})
	if i.empty {
		p := record.Provenance{BootstrapZxid: zxid}
		_, _ = rand.Read(p.Tag[:]) // never fails
		ops = append(ops, p.Put())
	}
	return ops
}

// RegistrationOps returns a put of record.RegistrationKey for each ephemeral znode of an active master or a region
// server (znode.Path.Office).
func (v *View) RegistrationOps() []store.Op {
	var ops []store.Op
	for _, id := range v.EphemeralOwners() {
		for _, p := range v.Ephemerals(id) {
			if p.Office() {
				n := v.nodes[p]
				ops = append(ops, registrationOp(p, n.Czxid, &n.Node.Node))
			}
		}
	}
	return ops
}

// Ops returns the ops that write r, and that put or delete the record.RegistrationKey of each entry in offices.
func Ops(r *record.Record, offices []tree.Registration) []store.Op {
	ops := r.Ops()
	for _, o := range offices {
		ops = append(ops, registrationOp(o.Path, o.Czxid, o.Node))
	}
	return ops
}

// registrationOp returns the op that puts record.RegistrationKey for the znode n, which was created at p with czxid. If
// n is nil, the op deletes the key.
func registrationOp(p znode.Path, czxid znode.Zxid, n *record.Node) store.Op {
	op := store.Op{Key: store.Key(record.RegistrationKey(p, czxid)), Delete: n == nil}
	if n != nil {
		op.Value = record.AppendNode(nil, *n)
	}
	return op
}

// NextZxid returns the first zxid of a writer that takes over after last. It is derived from the clock, so that it
// exceeds every zxid used before, even if the store was restored from a backup.
func NextZxid(last znode.Zxid, now time.Time) znode.Zxid {
	return max(last+1, znode.Zxid(now.Unix())<<ZxidTimeShift)
}

// ZxidTimeShift is the base-2 logarithm of how many zxids can be used per second without running ahead of the clock.
const ZxidTimeShift = 20

// ZxidsPerDay is the amount by which clock-derived zxids rise in a day.
const ZxidsPerDay znode.Zxid = 24 * 60 * 60 << ZxidTimeShift

// ZxidJump is the minimum amount by which zxids rise when hquorum replaces a ZooKeeper. Each election adds an epoch to
// that ZooKeeper's zxids, and it refuses hquorum's clients until it has caught up. The jump is less than ZxidsPerDay,
// so whatever raises zxids by a day also covers a jump that it has missed.
const ZxidJump znode.Zxid = 20 << 32

// Write stores the tree with zxids above floor, in several transactions that each check compares. It calls progress
// after each transaction but the last. committed is true if the whole tree was stored, and false if a compare failed.
func (i *Image) Write(
	ctx context.Context, st store.Store, compares []store.Compare, floor znode.Zxid, progress func(),
) (committed bool, err error) {
	txn, limits := store.Txn{Compares: compares}, st.Limits()
	for put := range i.Pages() {
		full := txn.Size()+len(put.Key)+len(put.Value) > limits.Bytes/2 || len(txn.Ops) >= limits.Ops/2
		if full && len(txn.Ops) > 0 {
			if committed, err := CommitOnce(ctx, st, txn); err != nil || !committed {
				return committed, err
			}
			progress()
			txn.Ops = nil
		}
		txn.Ops = append(txn.Ops, put)
	}
	txn.Ops = append(txn.Ops, i.First(time.Now(), floor)...)
	return CommitOnce(ctx, st, txn)
}

// retryInterval is the time between two attempts while the store does not answer.
const retryInterval = 200 * time.Millisecond

// Retry repeats call for at least 10 s while the store does not answer. This lets a start outlast several of etcd's
// elections, during which calls fail at once.
func Retry(ctx context.Context, call func() error) error {
	const attempts = 1 + int(10*time.Second/retryInterval)
	for attempt := 1; ; attempt++ {
		err := call()
		if !store.Unanswered(err) || errors.Is(err, store.ErrNoSpace) || attempt == attempts ||
			timeouts.Sleep(ctx, retryInterval) != nil {
			return err
		}
	}
}

// CommitOnce commits txn, and retries for as long as the store does not answer. The compares of txn must fail once it
// has been applied. committed reports whether they held.
func CommitOnce(ctx context.Context, st store.Store, txn store.Txn) (committed bool, err error) {
	for {
		_, err := st.Commit(ctx, txn)
		switch {
		case errors.Is(err, store.ErrConflict):
			return false, nil // an earlier attempt or another server has committed
		case errors.Is(err, store.ErrNoSpace): // waiting would not help
		case store.Unanswered(err):
			if timeouts.Sleep(ctx, retryInterval) == nil {
				continue
			}
		}
		return err == nil, err
	}
}

// Holds reports whether all compares hold.
func Holds(ctx context.Context, st store.Store, compares ...store.Compare) (bool, error) {
	_, err := st.Commit(ctx, store.Txn{Compares: compares}) // without ops it only compares
	if errors.Is(err, store.ErrConflict) {
		return false, nil
	}
	return err == nil, err
}
