package replica

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Hooks are called under the replica's write lock. See the package documentation for the rules. Any hook may be nil.
type Hooks struct {
	// Event reports a change to the znode at path. Events arrive in the order of the changes. acl is the znode's ACL at
	// that moment, and parentACL is its parent's, for EventCreated and EventDeleted. These two events imply that the
	// parent's children have changed. Only Load fires EventChildrenChanged, for a znode whose children have changed
	// without any event for a child.
	Event func(typ znode.EventType, path znode.Path, zxid znode.Zxid, acl, parentACL []znode.ACL)
	// ACL reports that the znode at path has a new ACL, which fires no event.
	ACL func(path znode.Path)
	// Session reports the new state of a session, or that it has ended if rec is nil. It is called after all events and
	// answers of the record.
	Session func(id znode.SessionID, rec *record.Session)
	// Departed reports why a tracked ephemeral znode is gone. If the same record deletes the znode, Departed is called
	// before the EventDeleted.
	Departed func(s record.Ephemeral, d *record.Departure)
	// Applied reports a transaction that was applied. numbers has one entry per change: for a new znode, how many
	// children its parent has ever had, and for new data or a new ACL, the new version. t and numbers are valid only
	// during the call.
	Applied func(zxid znode.Zxid, t *record.Txn, numbers []int32)
	// Replaced reports that Load has replaced the tree with v, so Applied is not called for the transactions in
	// between. It is called before the hooks that report the differences, and not for the first Load.
	Replaced func(v *View)
}

// Replica is the tree in memory. The zero value is not usable: use New.
type Replica struct {
	log   zerolog.Logger
	hooks Hooks
	// journal is the value that record.MetaKey has while the tree may be ahead of the store, or nil. Only SetJournal
	// writes it, without a lock.
	journal []byte

	// mu guards the following fields, and everything in view. Apply and Adopt hold it for writing, also while they call
	// hooks, so a reader sees the tree only between two records.
	mu sync.RWMutex
	// view is never nil. Apply changes it in place, and Adopt replaces it if the log does not continue from its head.
	view        *View
	loaded      bool // Adopt has installed a tree; never reset
	format1Keys bool // the last load found keys in format 1
	// recentHeads holds the heads of the last applied records, oldest first and without a gap. Once the tree is loaded,
	// the last one is view.head.
	recentHeads []record.Head
	servers     map[string]string // the registration of each live server, by id
	secret      *record.Secret    // nil if the store has none
	provenance  record.Provenance

	// These are scratch space for the record being applied, and mean nothing between records. mu guards them.
	resultNodes    []*tree.Node    // the resulting nodes of the current transaction
	numbersBuf     []int32         // for Hooks.Applied
	sessionChanges []sessionChange // reported to Hooks.Session at the end of the record
	paths          []znode.Path    // for prefetch
	lastParent     lastParent

	// These mirror keys outside the log. They are written under mu and read without it, so the values that they point
	// to are never modified.
	turns          atomic.Pointer[[]string]          // the servers that have a record.TurnKey
	source         atomic.Pointer[record.CopySource] // record.SourceKey; nil if it does not exist
	formerEnsemble atomic.Pointer[string]            // record.ReturnKey; nil if it does not exist

	// rev and zxid mirror the view's position for lock-free reads. publish writes them under mu once a whole record has
	// been applied, so the hooks and the Answer that Apply calls still see the previous position.
	rev  atomic.Int64
	zxid atomic.Int64
	// seenRev is the revision up to which Watch or a load has delivered every change. It is less than rev while this
	// server's own records, which are applied when Commit returns, have not come through Watch.
	seenRev atomic.Int64

	waiters  waiters       // has its own mutex; woken after mu is released
	digests  digests       // has its own mutex, which is taken after mu
	copySlot chan struct{} // capacity 1; full while a caller holds the reservation of ReserveCopy
}

// New returns an empty Replica at revision 0.
func New(log zerolog.Logger, hooks Hooks) *Replica {
	if hooks.Event == nil {
		hooks.Event = func(znode.EventType, znode.Path, znode.Zxid, []znode.ACL, []znode.ACL) {}
	}
	if hooks.ACL == nil {
		hooks.ACL = func(znode.Path) {}
	}
	if hooks.Session == nil {
		hooks.Session = func(znode.SessionID, *record.Session) {}
	}
	if hooks.Departed == nil {
		hooks.Departed = func(record.Ephemeral, *record.Departure) {}
	}
	if hooks.Replaced == nil {
		hooks.Replaced = func(*View) {}
	}
	return &Replica{
		log: log, hooks: hooks, view: newView(), servers: map[string]string{}, copySlot: make(chan struct{}, 1),
	}
}

// View calls fn with the tree, which does not change until fn returns. fn must be short, because it delays every
// change, and must not call View again.
func (r *Replica) View(fn func(v *View)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	fn(r.view)
}

// ReserveCopy waits until no other caller is building a second tree beside this one, because each takes as much memory
// again. The error is ctx's.
func (r *Replica) ReserveCopy(ctx context.Context) (release func(), err error) {
	select {
	case r.copySlot <- struct{}{}:
		return func() { <-r.copySlot }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Revision returns the store revision that the tree has reached. It does not lock.
func (r *Replica) Revision() store.Revision { return store.Revision(r.rev.Load()) }

// Seen returns the revision up to which the replica knows every change of the store, including keys outside the log.
// The tree itself may be further ahead, by this server's own records. Seen does not lock.
func (r *Replica) Seen() store.Revision { return store.Revision(r.seenRev.Load()) }

// MarkSeen records that the store's Watch has delivered every change up to rev.
func (r *Replica) MarkSeen(rev store.Revision) { r.seenRev.Store(int64(rev)) }

// Zxid returns the last zxid. It does not lock, so it changes only after the replies and events of a record have been
// queued.
func (r *Replica) Zxid() znode.Zxid { return znode.Zxid(r.zxid.Load()) }

// publish copies the view's position to the fields that lock-free methods read.
func (r *Replica) publish() {
	r.zxid.Store(int64(r.view.head.Zxid))
	r.rev.Store(int64(r.view.rev))
}

// CatchUp returns nil as soon as the tree shows everything that was committed to st before the call.
func (r *Replica) CatchUp(ctx context.Context, st store.Store) error {
	rev, err := st.Sync(ctx)
	if err != nil {
		return err
	}
	return r.Wait(ctx, rev)
}

// Wait returns nil as soon as everything up to rev has been applied, or ctx's error if ctx ends first.
func (r *Replica) Wait(ctx context.Context, rev store.Revision) error {
	return r.waiters.wait(ctx, func() bool { return r.Revision() >= rev })
}

// WaitZxid returns nil as soon as transaction z and all earlier ones have been applied, or ctx's error if ctx ends
// first.
func (r *Replica) WaitZxid(ctx context.Context, z znode.Zxid) error {
	return r.waiters.wait(ctx, func() bool { return r.Zxid() >= z })
}

// waiters lets goroutines wait for a change.
type waiters struct {
	mu     sync.Mutex
	change chan struct{} // closed at the next change; nil if no goroutine is waiting
}

// wait returns nil once ready returns true. It calls ready again after each change. ready must not lock.
func (w *waiters) wait(ctx context.Context, ready func() bool) error {
	for !ready() {
		w.mu.Lock()
		if w.change == nil {
			w.change = make(chan struct{})
		}
		change := w.change
		w.mu.Unlock()
		if ready() { // a change may have happened since the last call
			return nil
		}
		select {
		case <-change:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// wake wakes all waiters after a change.
func (w *waiters) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.change != nil {
		close(w.change)
		w.change = nil
	}
}
