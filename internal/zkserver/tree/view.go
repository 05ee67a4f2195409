package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines what a Batch reads: the tree, its znodes, and the identity of a request's sender.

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

// Node is a znode. A Node from a View must not be modified. Any number of goroutines may read it, even
// after the znode has changed. The methods that modify a Node are for its owner.
type Node struct {
	// Node is the znode itself: data, ACL, versions and times.
	znode.Node
	// Creates is how many children were ever created. It supplies the numbers of sequential znodes, and a deletion does
	// not lower it.
	Creates int32
	// Children is the current number of children. It is always 0 for an ephemeral znode.
	Children int32
	// Pzxid is the last transaction that created or deleted a child, or else the one that created the znode.
	Pzxid znode.Zxid
}

// Stat returns n's stat as ZooKeeper's clients see it (DataNode.copyStat). Only an ephemeral znode shows an
// owner, and Cversion counts both creations and deletions of children.
func (n *Node) Stat() znode.Stat {
	s := znode.Stat{
		Czxid:       n.Czxid,
		Mzxid:       n.Mzxid,
		Ctime:       n.Ctime,
		Mtime:       n.Mtime,
		Version:     n.Version,
		Aversion:    n.Aversion,
		Cversion:    2*n.Creates - n.Children,
		DataLength:  int32(len(n.Data)),
		NumChildren: n.Children,
		Pzxid:       n.Pzxid,
	}
	if n.Owner.Kind() == znode.Ephemeral {
		s.EphemeralOwner = n.Owner
	}
	return s
}

// Outdated reports whether the server should delete n automatically. That is the case if n has no children,
// and either is a container that once had some, or has a TTL and was not modified for that long. now is in
// milliseconds since the Unix epoch.
func (n *Node) Outdated(now int64) bool {
	switch n.Owner.Kind() {
	case znode.Container:
		return n.Creates > 0 && n.Children == 0
	case znode.TTL:
		return now-n.Mtime > n.Owner.TTL() && n.Children == 0
	case znode.Persistent, znode.Ephemeral:
	}
	return false
}

// AddChild counts a child that the transaction zxid has created.
func (n *Node) AddChild(zxid znode.Zxid) {
	n.Creates++
	n.Children++
	n.Pzxid = zxid
}

// RemoveChild counts a child that the transaction zxid has deleted.
func (n *Node) RemoveChild(zxid znode.Zxid) {
	n.Children--
	n.Pzxid = zxid
}

// SetData replaces the data on behalf of the transaction zxid. now is the transaction's time, in milliseconds
// since the Unix epoch.
func (n *Node) SetData(data []byte, zxid znode.Zxid, now int64) {
	n.Data, n.Mzxid, n.Mtime = data, zxid, now
	n.Version++
}

// SetACL replaces the ACL.
func (n *Node) SetACL(acl []znode.ACL) {
	n.ACL = acl
	n.Aversion++
}

// NewNode returns the znode that c creates. c must be a record.ZnodeCreated.
func NewNode(c *record.Change, zxid znode.Zxid, now int64) Node {
	return Node{
		Node: record.Node{
			Data: c.Data, ACL: c.ACL, Czxid: zxid, Mzxid: zxid, Ctime: now, Mtime: now, Owner: c.Owner,
		},
		Pzxid: zxid,
	}
}
