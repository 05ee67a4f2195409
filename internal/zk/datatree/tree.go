package datatree

import (
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines the Tree, and reads it in the format of ZooKeeper's snapshots. write.go writes that format.

// ErrDamaged means that the input is not something that ZooKeeper writes.
var ErrDamaged = errors.New("this is not what ZooKeeper writes")

// Node is a znode.
type Node struct {
	record.Node
	// Creates is the number of children ever created, which ZooKeeper stores as cversion. Pzxid is the zxid at
	// which a child was last created or deleted.
	Creates int32
	Pzxid   znode.Zxid

	digest uint32 // this znode's share of the tree's digest
	stub   bool   // the data is not kept; see Stub
}

// Stat returns the Stat that clients see, given the znode's number of children.
func (n *Node) Stat(children int) znode.Stat {
	return znode.Stat{
		Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime, Version: n.Version,
		Aversion: n.Aversion,
		Cversion: 2*n.Creates - int32(children), EphemeralOwner: n.Owner, DataLength: int32(len(n.Data)),
		NumChildren: int32(children),
	}
}

// Tree holds all znodes and sessions of a quorum.
type Tree struct {
	// Zxid is the zxid of the last transaction.
	Zxid znode.Zxid
	// Sessions maps each session to its timeout in milliseconds.
	Sessions map[znode.SessionID]int32
	// Clients maps sessions to their clients, where those are known.
	Clients map[znode.SessionID]record.Client
	// KeepOld, if set, selects the znodes whose previous state Apply returns in Change.Old.
	KeepOld func(znode.Path) bool

	nodes         map[znode.Path]*Node
	ephemerals    map[znode.SessionID]map[znode.Path]bool
	newest        znode.Zxid          // the tree may contain changes up to this zxid
	withoutACL    map[znode.Path]bool // znodes whose ACL is unknown until a transaction after Zxid sets it
	digest        uint64
	nonASCIIPaths int   // number of non-ASCII paths, whose digest depends on the server's locale
	bytes         int64 // the sum of Node.Bytes over nodes
	lastWriteTime int64 // the latest ctime or mtime that was read

	scope     Scope       // nil for all znodes
	changeBuf []Change    // the reused result of Apply; only with a scope
	nodeBuf   []Node      // the memory of the znodes that changeBuf points to
	lastACL   []znode.ACL // shared by consecutive znodes with equal ACLs; only with a scope
}

// New returns the tree that ZooKeeper 3.4 starts with when it has no snapshot.
func New() *Tree { return NewPart(nil) }

// NewPart is like New, but the tree holds only the znodes in scope.
func NewPart(scope Scope) *Tree {
	t := Empty()
	t.scope = scope
	t.AddBuiltIn()
	return t
}

// Empty returns a tree without any znode.
func Empty() *Tree {
	return &Tree{
		Sessions: map[znode.SessionID]int32{}, Clients: map[znode.SessionID]record.Client{},
		nodes:      map[znode.Path]*Node{},
		ephemerals: map[znode.SessionID]map[znode.Path]bool{}, withoutACL: map[znode.Path]bool{},
	}
}

// AddBuiltIn adds the znodes that every ZooKeeper has, where they are missing.
func (t *Tree) AddBuiltIn() {
	for _, b := range record.BuiltIn() {
		if t.nodes[b.Path] == nil && b.Path != znode.Config {
			t.putInScope(b.Path, &Node{Node: b.Node})
		}
	}
}

// Complete prepares the tree for hquorum. It adds the built-in znodes that an older ZooKeeper lacks, and resets
// /zookeeper/config so that it names no servers.
func (t *Tree) Complete() {
	for _, b := range record.BuiltIn() {
		if t.nodes[b.Path] == nil || b.Path == znode.Config {
			t.Put(b.Path, Node{Node: b.Node})
		}
	}
}

// Len returns the number of znodes.
func (t *Tree) Len() int { return len(t.nodes) }

// Node returns the znode at p, or nil if there is none. The result is not a copy.
func (t *Tree) Node(p znode.Path) *Node { return t.nodes[p] }

// All iterates over the znodes in no particular order.
func (t *Tree) All() iter.Seq2[znode.Path, *Node] { return maps.All(t.nodes) }

// Children returns the sorted names of the children of each znode that has some.
func (t *Tree) Children() map[znode.Path][]string {
	all := map[znode.Path][]string{}
	for p := range t.nodes {
		if p != znode.Root {
			up := p.Parent()
			all[up] = append(all[up], p.Name())
		}
	}
	for _, names := range all {
		slices.Sort(names)
	}
	return all
}

// Ephemerals iterates over the paths of a session's ephemeral znodes in no particular order.
func (t *Tree) Ephemerals(id znode.SessionID) iter.Seq[znode.Path] {
	return maps.Keys(t.ephemerals[id])
}

// HasEphemerals reports whether a session has an ephemeral znode.
func (t *Tree) HasEphemerals(id znode.SessionID) bool { return len(t.ephemerals[id]) > 0 }

// Whole reports whether the tree is consistent: it shows the state at one moment. Until then it may contain
// some of the changes of transactions after Zxid.
func (t *Tree) Whole() bool { return t.Zxid >= t.newest && len(t.withoutACL) == 0 }

// Newest returns the last transaction whose changes the tree is known to contain, at least in part.
func (t *Tree) Newest() znode.Zxid { return t.newest }

// LastWriteTime returns the latest ctime or mtime, in milliseconds since the Unix epoch, of all znodes that were read,
// including those outside the scope.
func (t *Tree) LastWriteTime() int64 { return t.lastWriteTime }

// MarkAhead records that the tree may contain changes up to zxid, even if no znode shows it.
func (t *Tree) MarkAhead(zxid znode.Zxid) { t.newest = max(t.newest, zxid) }

// Read reads a tree in the format that follows a snapshot's header, and that a leader sends. The format does
// not include Zxid, so the caller must set it.
func Read(in *jute.Reader) (*Tree, error) { return ReadPart(in, nil) }

// ReadPart is like Read, and keeps only the znodes in scope. The tree's Digest is that of all znodes.
func ReadPart(in *jute.Reader, scope Scope) (*Tree, error) {
	t := Empty()
	t.scope = scope
	for n := in.Int(); n > 0 && in.Err() == nil; n-- {
		id := znode.SessionID(in.Long())
		t.Sessions[id] = in.Int()
	}
	lists := readACLs(in)
	for in.Err() == nil {
		path := in.String()
		if path == "/" { // marks the end; the root's path is written as ""
			return t, nil
		}
		n, acl := readNode(in)
		p := pathOf(path)
		var known bool
		if n.ACL, known = lists[acl]; !known { // the ACL was set after the lists were written
			n.ACL, t.withoutACL[p] = closedACL, true
		}
		if path != "" && t.nodes[p.Parent()] == nil && !t.outsideScope(p.Parent()) {
			in.Fail(fmt.Errorf("%w: %q comes before its parent", ErrDamaged, path))
		}
		if in.Err() != nil {
			break
		}
		t.putInScope(p, &n)
		t.newest, t.lastWriteTime = max(t.newest, n.Czxid, n.Mzxid, n.Pzxid), max(t.lastWriteTime, n.Ctime, n.Mtime)
		if scope != nil {
			t.digest += uint64(digestOf(p, &n))
			t.nonASCIIPaths += notASCII(p)
			in.Fail(t.Check())
		}
	}
	return nil, in.Err()
}

// closedACL admits only the superuser.
var closedACL = []znode.ACL{{ID: znode.ID{Scheme: "world", ID: "anyone"}}}

// openACLID is the number that represents znode.OpenACL. A snapshot stores no list for it.
const openACLID = -1

// readACLs reads the ACLs, which znodes refer to by number.
func readACLs(in *jute.Reader) map[int64][]znode.ACL {
	lists := map[int64][]znode.ACL{openACLID: znode.OpenACL}
	for n := in.Int(); n > 0 && in.Err() == nil; n-- {
		id := in.Long()
		acl := []znode.ACL{}
		for m := in.Int(); m > 0 && in.Err() == nil; m-- {
			acl = append(acl, znode.ACL{
				Perms: znode.Perms(in.Int()), ID: znode.ID{Scheme: in.String(), ID: in.String()},
			})
		}
		lists[id] = acl
	}
	return lists
}

func readNode(in *jute.Reader) (n Node, acl int64) {
	n.Data, acl = in.Buffer(), in.Long()
	n.Czxid, n.Mzxid = znode.Zxid(in.Long()), znode.Zxid(in.Long())
	n.Ctime, n.Mtime = in.Long(), in.Long()
	n.Version, n.Creates, n.Aversion = in.Int(), in.Int(), in.Int()
	n.Owner, n.Pzxid = znode.Owner(in.Long()), znode.Zxid(in.Long())
	return n, acl
}

// pathOf converts a path to hquorum's form. ZooKeeper writes the root as "" in some places, and as "/" in others.
func pathOf(path string) znode.Path {
	if path == "" {
		return znode.Root
	}
	return znode.Path(path)
}

func (t *Tree) put(p znode.Path, n *Node) {
	t.nodes[p] = n
	t.bytes += n.Bytes(p)
	if t.scope == nil {
		t.nonASCIIPaths += notASCII(p)
	}
	t.updateDigest(p, n)
	if n.Owner.Kind() != znode.Ephemeral {
		return
	}
	id := n.Owner.Session()
	if t.ephemerals[id] == nil {
		t.ephemerals[id] = map[znode.Path]bool{}
	}
	t.ephemerals[id][p] = true
}

func (t *Tree) remove(p znode.Path, n *Node) {
	delete(t.nodes, p)
	delete(t.withoutACL, p)
	t.bytes -= n.Bytes(p)
	if t.scope == nil {
		t.nonASCIIPaths -= notASCII(p)
	}
	t.digest -= uint64(n.digest)
	if id := n.Owner.Session(); n.Owner.Kind() == znode.Ephemeral {
		if delete(t.ephemerals[id], p); len(t.ephemerals[id]) == 0 {
			delete(t.ephemerals, id)
		}
	}
}

// OtherHashes returns the sorted paths whose ACLs contain a password that was not hashed with SHA-1 (see
// DigestAuthenticationProvider.digestAlg). No client of hquorum can authenticate as such an identity.
func (t *Tree) OtherHashes() (paths []znode.Path) {
	for p, n := range t.nodes {
		if slices.ContainsFunc(n.ACL, func(a znode.ACL) bool { return a.ID.Scheme == "digest" && otherHash(a.ID.ID) }) {
			paths = append(paths, p)
		}
	}
	slices.Sort(paths)
	return paths
}

func otherHash(id string) bool {
	const ofSHA1, shortest = 20, 16 // in bytes; MD5 is the shortest
	_, text, _ := strings.Cut(id, ":")
	hash, err := base64.StdEncoding.DecodeString(text)
	return err == nil && len(hash) != ofSHA1 && len(hash) >= shortest
}
