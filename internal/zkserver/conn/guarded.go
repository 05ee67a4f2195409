package conn

import (
	"errors"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// ErrMalformed is what an error of zkserver.Config.Guard matches (errors.Is) if the client is to be
// told BADARGUMENTS instead of NOAUTH.
var ErrMalformed = errors.New("malformed write")

// GuardedOp is what a client wants to do to a znode.
type GuardedOp string

// The ops that a guard is asked about.
const (
	GuardedCreate GuardedOp = "create" // of any kind of znode
	GuardedSet    GuardedOp = "set"    // setData
	GuardedDelete GuardedOp = "delete" // of any kind of znode
)

// Guarded is a write that a client asks for, by itself or in a multi, and that zkserver.Config.Guard
// may refuse. It shows the tree as it is before that write; writes of other clients that are under
// way are not in it yet. A guard must not keep it.
type Guarded struct {
	// Op is what the client wants to do.
	Op GuardedOp
	// Path is as the client sent it, and may be invalid. That of a sequential create ends with
	// ten zeros in place of the number that the znode will get.
	Path znode.Path
	// Data is what the client wants to write, nil for null. It must not be modified.
	Data []byte
	// Ephemeral says of a create that the znode will go with the client's session.
	Ephemeral bool
	// Session is the client's.
	Session znode.SessionID
	// Address is the client's host:port.
	Address string

	// Node is the znode at Path, nil if there is none. It must not be modified.
	Node *tree.Node
	// OwnerLives says that Node is ephemeral and its session has not ended.
	OwnerLives bool
	// OwnerConnected says besides that the client of that session is connected. If another
	// server keeps the session, this is known only of znodes that zkserver.Config.Noted chooses,
	// and a second late; it is true for others.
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
