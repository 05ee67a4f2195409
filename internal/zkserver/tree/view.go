package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// View is the tree that a Batch plans against. It must not change while the Batch is being filled. A Batch
// never modifies values that the View returns.
type View interface {
	// Node returns the znode at exactly p, or nil.
	Node(p znode.Path) *Node
	// Session returns the session's record, or nil.
	Session(id znode.SessionID) *record.Session
	// Ephemerals returns the paths of all of a session's ephemeral znodes,
	// sorted.
	Ephemerals(id znode.SessionID) []znode.Path
	// Quota returns the quota of p, or else that of the nearest ancestor with limits. ok is false if there is none.
	Quota(p znode.Path) (q Quota, ok bool)
}

// Identity is the sender of a request, as ACLs see it.
type Identity interface {
	// Allow reports whether acl grants one of perms (ZooKeeperServer.checkACL).
	Allow(acl []znode.ACL, perms znode.Perms) bool
	// Fix returns acl in its stored form: without duplicates, and with relative entries expanded
	// (PrepRequestProcessor.fixupACL). The client receives any error as ErrInvalidACL. The result must not be
	// modified afterwards.
	Fix(acl []znode.ACL) ([]znode.ACL, error)
	// User returns the client's authenticated identity, as in record.Client.
	User() string
}
