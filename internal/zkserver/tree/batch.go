package tree

import (
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

// Limits bounds what the transactions of a batch may hold.
type Limits struct {
	// Bytes is their maximum encoded size.
	Bytes int
	// TargetBytes is the size in bytes at which the batch accepts no more requests, or 0 for no such size.
	TargetBytes int
	// Registrations limits how many registrations may be created or deleted. A registration is the ephemeral znode of
	// an active master or a region server (znode.Path.Registration).
	Registrations int
}

// Batch plans requests into the transactions of one record. Later requests see the changes of earlier ones.
//
// A Batch is also a View of the tree after its changes, so that the next batch can be planned while this one
// is being written.
type Batch struct {
	// ExtendedTypes allows TTL znodes (zookeeper.extendedTypesEnabled); NewBatch
	// sets it. It must not change after the first Add.
	ExtendedTypes bool
	// EnforceQuota enforces quotas (zookeeper.enforceQuota). It must not change after the first Add, and must
	// have the same value in the batch on which this one is planned.
	EnforceQuota bool
	// Exceeded, if set, is called when a request exceeds an enforced quota, and again if the request is
	// planned again. It must return quickly, and must not change after the first Add.
	Exceeded func(quota.Excess)
	// Noted selects the ephemeral znodes for which the batch records who created them and why they were
	// deleted (record.Arrival, record.Departure). Nil selects none. It must return quickly, and must not
	// change after the first Add.
	Noted func(znode.Path) bool

	view   View // the tree before the batch; the batch never modifies it
	limits Limits
	first  znode.Zxid // the zxid of txns[0]; txns[i] gets first+i

	// The overlays hold the effect of changes on view. Add undoes a request that does not fit, and a multi that fails,
	// in the overlays and in changes together.
	nodes    overlay[znode.Path, *Node]                // nil for a deleted znode
	sessions overlay[znode.SessionID, *record.Session] // nil for a session that has ended
	usage    overlay[znode.Path, quota.Usage]          // the change in usage, by the quota's path
	// owned lists the ephemeral znodes that were created here. It is not rolled back, and may name znodes that are
	// gone, so Ephemerals checks each against nodes.
	owned map[znode.SessionID][]znode.Path
	// nodeBuffer backs the values in nodes. Each change of a znode appends a copy, so a rollback finds the old one
	// intact.
	nodeBuffer []Node

	requests      int             // how many Add has accepted; each has at most one transaction
	txns          []record.Txn    // their Changes are filled in by Txns
	starts        []int           // for each of txns, the index of its first change in changes
	changes       []record.Change // of all transactions, in order
	bytes         int             // the size of txns and changes, as it counts against Limits.Bytes
	registrations []Registration  // in the order of changes
}

var _ View = (*Batch)(nil)

// NewBatch returns an empty batch against v, whose first transaction gets the zxid first.
func NewBatch(v View, first znode.Zxid, limits Limits) *Batch {
	return &Batch{
		ExtendedTypes: true,
		view:          v,
		first:         first,
		limits:        limits,
		nodes:         newOverlay[znode.Path, *Node](),
		sessions:      newOverlay[znode.SessionID, *record.Session](),
		usage:         newOverlay[znode.Path, quota.Usage](),
		owned:         map[znode.SessionID][]znode.Path{},
	}
}

// Reset empties b for use with another View, and keeps its memory. Results of Txns and of the View methods
// become invalid.
func (b *Batch) Reset(v View, first znode.Zxid) {
	b.view, b.first, b.requests, b.bytes = v, first, 0, 0
	b.nodes.reset()
	b.sessions.reset()
	b.usage.reset()
	clear(b.owned)
	b.nodeBuffer = truncate(b.nodeBuffer)
	b.txns, b.starts, b.changes = truncate(b.txns), b.starts[:0], truncate(b.changes)
	b.registrations = truncate(b.registrations)
}

// SetView replaces the View that b is planned against. v must show the same tree, or the tree after b.
func (b *Batch) SetView(v View) { b.view = v }

// Node implements View.
func (b *Batch) Node(p znode.Path) *Node {
	if n, changed := b.nodes.values[p]; changed {
		return n
	}
	return b.view.Node(p)
}

// setNode stores n at p, and returns a pointer to the stored copy.
func (b *Batch) setNode(p znode.Path, n Node) *Node {
	if len(b.nodeBuffer) == cap(b.nodeBuffer) { // start a new array: pointers to earlier nodes stay valid
		b.nodeBuffer = make([]Node, 0, max(2*cap(b.nodeBuffer), 16))
	}
	b.nodeBuffer = append(b.nodeBuffer, n)
	is := &b.nodeBuffer[len(b.nodeBuffer)-1]
	b.nodes.set(p, is)
	return is
}

// Session implements View.
func (b *Batch) Session(id znode.SessionID) *record.Session {
	if s, changed := b.sessions.values[id]; changed {
		return s
	}
	return b.view.Session(id)
}

// Ephemerals implements View.
func (b *Batch) Ephemerals(id znode.SessionID) []znode.Path {
	paths := slices.Concat(b.view.Ephemerals(id), b.owned[id])
	paths = slices.DeleteFunc(paths, func(p znode.Path) bool {
		n := b.Node(p)
		return n == nil || n.Owner != znode.Owner(id)
	})
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Len returns the number of requests in the batch.
func (b *Batch) Len() int { return b.requests }

// Next returns the zxid that the next transaction gets.
func (b *Batch) Next() znode.Zxid { return b.first + znode.Zxid(len(b.txns)) }

// Add plans r. It returns false, and adds nothing, if r does not fit into the batch. The caller should then
// write the batch and add r to the next one. A request that does not even fit into an empty batch fails with
// ErrTooLarge.
//
// If the Result is Logged, Answer completes it once the transaction has been applied. Otherwise the request
// changes nothing, and the Result is valid after the transactions that the batch holds so far.
func (b *Batch) Add(r Request) (Result, bool) {
	if b.limits.TargetBytes > 0 && b.bytes >= b.limits.TargetBytes {
		return Result{}, false
	}
	b.commit()
	before := b.mark()
	p := plan{Batch: b, Request: r, zxid: b.Next()}
	errs, err := p.run()
	logged := b.addTxn(&r, before, errs, err)
	if !b.fits() {
		b.rollback(before)
		if b.requests > 0 {
			return Result{}, false
		}
		errs, err = nil, ErrTooLarge
		logged = b.addTxn(&r, before, errs, err)
	}
	b.requests++
	if logged {
		return Result{Op: r.Op, Err: err, Logged: true}, true
	}
	return resultOf(r.Op, errs, err), true
}

// addTxn adds a transaction with the changes that the request has made since before, and reports whether it did.
// A forwarded request always gets a transaction, because that is how its server learns the outcome.
func (b *Batch) addTxn(r *Request, before mark, errs []error, err error) bool {
	_, touches := r.Op.(NoOp)
	if len(b.changes) == before.changes && r.ForwardedBy.Server == "" && (!touches || err != nil) {
		return false
	}
	t := record.Txn{Session: r.Session, Time: r.Now, ForwardedBy: r.ForwardedBy, Error: codeOf(err)}
	for _, e := range errs {
		t.Errors = append(t.Errors, codeOf(e))
	}
	b.bytes += txnOverheadBytes + len(r.ForwardedBy.Server) + len(t.Errors)
	b.txns, b.starts = append(b.txns, t), append(b.starts, before.changes)
	return true
}

// txnOverheadBytes is an upper bound on the size of a transaction without its changes.
const txnOverheadBytes = 50

func (b *Batch) fits() bool {
	return b.bytes <= b.limits.Bytes && len(b.registrations) <= b.limits.Registrations
}

// Txns returns the transactions; there are none if every request failed or only checked
// something. They are valid until the next Add or Reset.
func (b *Batch) Txns() []record.Txn {
	end := len(b.changes)
	for i := len(b.txns) - 1; i >= 0; i-- {
		b.txns[i].Changes = b.changes[b.starts[i]:end:end]
		end = b.starts[i]
	}
	return b.txns
}

// change adds c to the transaction of the current request.
func (b *Batch) change(c record.Change) {
	b.changes = append(b.changes, c)
	b.bytes += c.Size()
}

// mark is the state of the batch at the start of a request.
type mark struct{ txns, changes, bytes, registrations int }

func (b *Batch) mark() mark { return mark{len(b.txns), len(b.changes), b.bytes, len(b.registrations)} }

// commit makes the changes so far permanent, before the next request starts.
func (b *Batch) commit() {
	b.nodes.commit()
	b.sessions.commit()
	b.usage.commit()
}

// rollback undoes the current request, which started at m.
func (b *Batch) rollback(m mark) {
	b.nodes.rollback()
	b.sessions.rollback()
	b.usage.rollback()
	clear(b.changes[m.changes:])
	b.txns, b.starts, b.changes = b.txns[:m.txns], b.starts[:m.txns], b.changes[:m.changes]
	b.bytes, b.registrations = m.bytes, b.registrations[:m.registrations]
}

// overlay holds a batch's changes to the znodes, sessions or quotas of its View. Values that were set since
// the last commit can be rolled back.
type overlay[K comparable, V any] struct {
	values map[K]V
	undo   []undoEntry[K, V]
}

// undoEntry is the previous value of a key. present is false if the overlay had none.
type undoEntry[K comparable, V any] struct {
	key     K
	value   V
	present bool
}

func newOverlay[K comparable, V any]() overlay[K, V] { return overlay[K, V]{values: map[K]V{}} }

func (o *overlay[K, V]) set(key K, value V) {
	before, known := o.values[key]
	o.undo = append(o.undo, undoEntry[K, V]{key, before, known})
	o.values[key] = value
}

func (o *overlay[K, V]) commit() { o.undo = truncate(o.undo) }

func (o *overlay[K, V]) rollback() {
	for _, s := range slices.Backward(o.undo) {
		if s.present {
			o.values[s.key] = s.value
		} else {
			delete(o.values, s.key)
		}
	}
	o.commit()
}

func (o *overlay[K, V]) reset() {
	clear(o.values)
	o.commit()
}

// truncate returns s with length 0, and clears its elements so that they keep nothing alive.
func truncate[T any](s []T) []T {
	clear(s)
	return s[:0]
}
