package replica

import (
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Hooks are called while the replica is locked for writing; see the package's
// comment. Any of them may be nil.
type Hooks struct {
	// Event tells what happened to the znode at path, in the order in which it
	// happened. acl is the znode's at that moment, parentACL its parent's for
	// EventCreated and EventDeleted. The change of the parent's children goes
	// without saying. EventChildrenChanged is told by Load alone, for a znode
	// whose children changed although no event of a child tells it.
	Event func(typ znode.EventType, path znode.Path, zxid znode.Zxid, acl, parentACL []znode.ACL)
	// Session tells that a session is rec now, or has ended if rec is nil, after all events
	// and answers of the record.
	Session func(id znode.SessionID, rec *record.Session)
	// Departed tells why a noted ephemeral znode is gone: before its EventDeleted if a
	// record tells both.
	Departed func(s record.Ephemeral, d *record.Departure)
	// Applied tells a transaction that was applied. numbers has for each change how many children
	// the parent of a new znode has ever had, or the new version of data or an ACL. Both are valid
	// until it returns.
	Applied func(zxid znode.Zxid, t *record.Txn, numbers []int32)
	// Replaced tells that Load has replaced the tree, but for the first time, by the one that v shows: no Applied
	// tells what led to it. It comes before all that tells the difference.
	Replaced func(v *View)
}

// Replica is the tree in memory. The zero value is not usable: use New.
type Replica struct {
	log   zerolog.Logger
	hooks Hooks

	mu          sync.RWMutex
	view        *View
	loaded      bool
	format1Keys bool
	made        []*tree.Node      // by the transaction that is being applied
	counted     []int32           // for Hooks.Applied
	sessions    []sessionChange   // by the record that is
	paths       []znode.Path      // for prefetch
	servers     map[string]string // by id: what they have registered with
	secret      *record.Secret    // nil: there is none
	recent      []record.Head     // of the last records, the latest last
	journal     []byte            // what record.MetaKey holds while the tree may be ahead of the store
	turns       atomic.Pointer[[]string]
	source      atomic.Pointer[record.CopySource]
	former      atomic.Pointer[string]

	// Copies of the view's, written under mu.
	rev  atomic.Int64
	zxid atomic.Int64
	seen atomic.Int64 // what Seen returns

	waiters waiters
	digests digests
}

// New returns an empty Replica at revision 0.
func New(log zerolog.Logger, hooks Hooks) *Replica {
	if hooks.Event == nil {
		hooks.Event = func(znode.EventType, znode.Path, znode.Zxid, []znode.ACL, []znode.ACL) {}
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
	return &Replica{log: log, hooks: hooks, view: newView(), servers: map[string]string{}}
}

// View calls fn with the tree, which does not change before fn returns. fn must
// be short, since it delays every change, and must not call View again.
func (r *Replica) View(fn func(v *View)) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	fn(r.view)
}

// Revision returns the revision that the tree is at. It does not lock.
func (r *Replica) Revision() store.Revision { return store.Revision(r.rev.Load()) }

// Seen returns up to which revision all that is stored is known, also what is beside the log: the
// tree itself may be ahead, by records of this server's own. It does not lock.
func (r *Replica) Seen() store.Revision { return store.Revision(r.seen.Load()) }

// See notes that the store's Watch has told all up to rev.
func (r *Replica) See(rev store.Revision) { r.seen.Store(int64(rev)) }

// Zxid returns the last zxid. It does not lock.
func (r *Replica) Zxid() znode.Zxid { return znode.Zxid(r.zxid.Load()) }

// publish makes the view's position known to the methods that do not lock.
func (r *Replica) publish() {
	r.zxid.Store(int64(r.view.head.Zxid))
	r.rev.Store(int64(r.view.rev))
}
