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
	// Offices is how many znodes of active masters and region servers may be created or deleted
	// (znode.Path.Office).
	Offices int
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

	view   View
	limits Limits
	first  znode.Zxid // of the first transaction

	len      int                                       // requests
	nodes    overlay[znode.Path, *Node]                // nil: deleted
	sessions overlay[znode.SessionID, *record.Session] // nil: ended
	usage    overlay[znode.Path, quota.Usage]          // the change, by the quota's path
	owned    map[znode.SessionID][]znode.Path          // ephemerals created here; some may be deleted
	memory   []Node                                    // backing array for nodes

	txns    []record.Txn
	starts  []int           // the index in changes of each transaction's first change
	changes []record.Change // of all transactions
	bytes   int
	offices []Office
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
	b.view, b.first, b.len, b.bytes = v, first, 0, 0
	b.nodes.reset()
	b.sessions.reset()
	b.usage.reset()
	clear(b.owned)
	b.memory = empty(b.memory)
	b.txns, b.starts, b.changes, b.offices = empty(b.txns), b.starts[:0], empty(b.changes), empty(b.offices)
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
	if len(b.memory) == cap(b.memory) { // start a new array: pointers to earlier nodes stay valid
		b.memory = make([]Node, 0, max(2*cap(b.memory), 16))
	}
	b.memory = append(b.memory, n)
	is := &b.memory[len(b.memory)-1]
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
func (b *Batch) Len() int { return b.len }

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
	logged := b.log(&r, before, errs, err)
	if !b.fits() {
		b.rollback(before)
		if b.len > 0 {
			return Result{}, false
		}
		errs, err = nil, ErrTooLarge
		logged = b.log(&r, before, errs, err)
	}
	b.len++
	if logged {
		return Result{Op: r.Op, Err: err, Logged: true}, true
	}
	return resultOf(r.Op, errs, err), true
}

// log adds a transaction with the changes that the request has made since before, and reports whether it did.
// A forwarded request always gets a transaction, because that is how its server learns the outcome.
func (b *Batch) log(r *Request, before mark, errs []error, err error) bool {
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

func (b *Batch) fits() bool { return b.bytes <= b.limits.Bytes && len(b.offices) <= b.limits.Offices }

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
type mark struct{ txns, changes, bytes, offices int }

func (b *Batch) mark() mark { return mark{len(b.txns), len(b.changes), b.bytes, len(b.offices)} }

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
	b.bytes, b.offices = m.bytes, b.offices[:m.offices]
}

// overlay holds a batch's changes to the znodes, sessions or quotas of its View. Values that were set since
// the last commit can be rolled back.
type overlay[K comparable, V any] struct {
	values map[K]V
	undo   []saved[K, V]
}

// saved is the previous value of a key. known is false if the overlay had none.
type saved[K comparable, V any] struct {
	key   K
	value V
	known bool
}

func newOverlay[K comparable, V any]() overlay[K, V] { return overlay[K, V]{values: map[K]V{}} }

func (o *overlay[K, V]) set(key K, value V) {
	before, known := o.values[key]
	o.undo = append(o.undo, saved[K, V]{key, before, known})
	o.values[key] = value
}

func (o *overlay[K, V]) commit() { o.undo = empty(o.undo) }

func (o *overlay[K, V]) rollback() {
	for _, s := range slices.Backward(o.undo) {
		if s.known {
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

// empty truncates s, and clears its elements so that they keep nothing alive.
func empty[T any](s []T) []T {
	clear(s)
	return s[:0]
}
