package conn

import (
	"errors"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file lets Options.Guard refuse a client's write before it is submitted.

// ErrMalformed makes the client get BADARGUMENTS instead of NOAUTH, if the error of zkserver.Config.Guard matches it.
var ErrMalformed = errors.New("malformed write")

// GuardedOp is what a client wants to do to a znode.
type GuardedOp string

// The operations for which a guard is called.
const (
	GuardedCreate GuardedOp = "create" // of any kind of znode
	GuardedSet    GuardedOp = "set"    // setData
	GuardedDelete GuardedOp = "delete" // of any kind of znode
)

// Guarded is a client's write, alone or in a multi, that zkserver.Config.Guard may refuse. It shows the tree as it is
// before that write, without the writes of other clients that are still in flight. A guard must not keep it.
type Guarded struct {
	// Op is what the client wants to do.
	Op GuardedOp
	// Path is the path as the client sent it, and may be invalid. In a sequential create, it ends with ten zeros in
	// place of the number that the znode will get.
	Path znode.Path
	// Data is what the client wants to write, nil for null. It must not be modified.
	Data []byte
	// Ephemeral is set if the client creates an ephemeral znode.
	Ephemeral bool
	// Session is the client's session.
	Session znode.SessionID
	// Address is the client's host:port.
	Address string

	// Node is the znode at Path, nil if there is none. It must not be modified.
	Node *tree.Node
	// OwnerLives means that Node is ephemeral, and its session has not ended.
	OwnerLives bool
	// OwnerConnected means that the client of that session is also connected. If another server owns the session, this
	// is known only for the znodes that zkserver.Config.Noted selects, and with a second's delay. For other znodes it
	// is true.
	OwnerConnected bool

	// Tree is what Look and OwnEphemerals read. Only a test of a guard has to set it.
	Tree Tree
}

// Tree is the tree of znodes at one moment.
type Tree interface {
	// Node returns the znode at p, nil if there is none. It must not be modified.
	Node(p znode.Path) *tree.Node
	// Ephemerals returns the paths of a session's ephemeral znodes, sorted.
	Ephemerals(session znode.SessionID) []znode.Path
}

// Look returns the znode at p, nil if there is none. It must not be modified.
func (g *Guarded) Look(p znode.Path) *tree.Node { return g.Tree.Node(p) }

// OwnEphemerals returns the paths of the client's ephemeral znodes, sorted.
func (g *Guarded) OwnEphemerals() []znode.Path { return g.Tree.Ephemerals(g.Session) }

var errGuarded = refuse("--guard forbids the write, as hquorum's log explains", "set --guard=false")

// refuseByGuard answers a write with an error if the guard refuses it, and reports whether it did.
func (c *Conn) refuseByGuard(r *request) (refused bool, err error) {
	if c.isSuperUser() {
		return false, nil
	}
	if _, why := c.checkGuard(r.Request.Op); why == nil {
		return false, nil
	}
	// The session's earlier writes may make this one acceptable. Besides, its reply must follow theirs.
	if err := c.waitForWrites(); err != nil {
		return false, err
	}
	at, why := c.checkGuard(r.Request.Op)
	if why == nil {
		return false, nil
	}
	c.hub.refusals.Warn().Err(why).Str("client", c.remote()).
		Str("session", c.session.ID.Hex()).
		Str("hint", "this is --guard, not the ACL: the super user (--super-digest) may still do it").
		Msg("write refused by a guard")
	c.noteRejection(errGuarded)
	code := tree.ErrNoAuth
	if errors.Is(why, ErrMalformed) {
		code = tree.ErrBadArguments
	}
	out := commit.Outcome{Result: tree.Refused(r.Request.Op, at, code)}
	audit.Write(c.o.Audit, &r.Request, &out)
	c.o.Replica.View(func(v *replica.View) {
		out.Zxid = v.Zxid()
		dst := appendReply(c.out.lock(), r.h, &out)
		c.pending = len(dst)
		c.out.unlock(dst)
	})
	return true, nil
}

// isSuperUser reports whether the client may do anything (superDigest).
func (c *Conn) isSuperUser() bool {
	return slices.ContainsFunc(c.identity.Load().IDs(), func(id znode.ID) bool { return id.Scheme == "super" })
}

// checkGuard calls the guard for op. For a multi, at is the index of the first refused operation.
func (c *Conn) checkGuard(op tree.Op) (at int, err error) {
	c.o.Replica.View(func(v *replica.View) {
		m, ok := op.(tree.Multi)
		if !ok {
			err = c.askGuard(v, op)
			return
		}
		for i := range m.Ops {
			if err = c.askGuard(v, m.Ops[i]); err != nil {
				at = i
				return
			}
		}
	})
	return at, err
}

func (c *Conn) askGuard(v *replica.View, op tree.Op) error {
	g := Guarded{Session: c.session.ID, Address: c.address, Tree: v}
	switch op := op.(type) {
	case tree.Create:
		g.Op, g.Path, g.Data, g.Ephemeral = GuardedCreate, op.Path, op.Data, op.Mode.Ephemeral() &&
			op.Kind != tree.KindContainer
		if op.Mode.Sequential() {
			g.Path += "0000000000"
		}
	case tree.SetData:
		g.Op, g.Path, g.Data = GuardedSet, op.Path, op.Data
	case tree.Delete:
		g.Op, g.Path = GuardedDelete, op.Path
	case tree.DeleteContainer:
		g.Op, g.Path = GuardedDelete, op.Path
	default:
		return nil
	}
	if g.Node = lookup(v, g.Path); g.Node != nil {
		g.OwnerLives, g.OwnerConnected = c.ownerState(v, g.Path, g.Node)
	}
	return c.o.Guard(g)
}

// ownerState reports whether the session that owns an ephemeral znode is alive, and whether it is connected.
func (c *Conn) ownerState(v *replica.View, p znode.Path, n *tree.Node) (lives, connected bool) {
	if n.Owner.Kind() != znode.Ephemeral {
		return false, false
	}
	id := n.Owner.Session()
	s := v.Session(id)
	if s == nil {
		return false, false
	}
	if s.Server == c.o.Server {
		return true, c.hub.connected(id)
	}
	a := v.Arrival(record.EphemeralOf(p, n.Node))
	return true, a == nil || a.Server != ""
}

// connected reports whether a session has a connection to this server.
func (h *Hub) connected(id znode.SessionID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.outstanding[id] != nil
}
