package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file loads a snapshot into memory, and converts between ZooKeeper's trees, snapshots and stores.

// Tree is the content of a snapshot, in memory.
type Tree struct {
	*datatree.Tree
	Info Info
	// Children holds the sorted names of the children of each znode that has any.
	Children map[znode.Path][]string
	// Kinds counts the records other than znodes, by the first letter of their keys.
	Kinds map[string]int
	// ForeignPasswords counts the sessions whose passwords ZooKeeper would not accept.
	ForeignPasswords int
	// Unreadable lists the keys whose values cannot be decoded.
	Unreadable []string
}

// Open reads a snapshot into memory. It returns the errors of Read.
func Open(in io.Reader) (*Tree, error) {
	t := &Tree{Tree: datatree.Empty(), Kinds: map[string]int{}}
	// Zxids can only be resolved at the end, when the base is known.
	type stored[T any] struct {
		value    T
		revision int64
	}
	nodes, counters := map[znode.Path]stored[record.Node]{}, map[znode.Path]stored[record.Counter]{}
	info, err := Read(in, func(r Record) (err error) {
		kind, p, id := record.ParseKey(r.Key)
		switch kind {
		case record.KindNode:
			var n record.Node
			n, err = record.DecodeNode(r.Value)
			nodes[p] = stored[record.Node]{n, r.Revision}
		case record.KindCounter:
			var c record.Counter
			c, err = record.DecodeCounter(r.Value)
			counters[p] = stored[record.Counter]{c, r.Revision}
		case record.KindSession:
			var s record.Session
			s, err = record.DecodeSession(r.Value)
			t.Sessions[id] = s.Timeout
			if s.Password != proto.Password(id) {
				t.ForeignPasswords++
			}
		}
		if err != nil {
			t.Unreadable = append(t.Unreadable, r.Key)
			delete(nodes, p)
			delete(counters, p)
			delete(t.Sessions, id)
		}
		if kind != record.KindNode {
			t.Kinds[r.Key[:1]]++
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	t.Info, t.Zxid = info, info.last()
	base := znode.Zxid(info.Base)
	for p, s := range nodes {
		n := datatree.Node{Node: s.value}
		n.Czxid = record.ResolveZxid(n.Czxid, base, s.revision)
		n.Mzxid = record.ResolveZxid(n.Mzxid, base, s.revision)
		n.Pzxid = n.Czxid
		if c, ok := counters[p]; ok {
			n.Creates, n.Pzxid = c.value.Creates, record.ResolveZxid(c.value.Pzxid, base, c.revision)
		}
		t.Put(p, n)
	}
	t.Children = t.Tree.Children()
	return t, nil
}

// Walk calls each for the znodes at and below p, parents before children.
func (t *Tree) Walk(p znode.Path, each func(znode.Path, *datatree.Node)) {
	n := t.Node(p)
	if n == nil {
		return
	}
	each(p, n)
	for _, name := range t.Children[p] {
		t.Walk(p.Child(name), each)
	}
}

// Largest returns the paths of the znodes with the most data, largest first. most limits their number.
func (t *Tree) Largest(most int) []znode.Path {
	var all []znode.Path
	for p, n := range t.All() {
		if len(n.Data) > 0 {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b znode.Path) int {
		return cmp.Or(cmp.Compare(len(t.Node(b).Data), len(t.Node(a).Data)), cmp.Compare(a, b))
	})
	return all[:min(most, len(all))]
}

// Conversions between ZooKeeper's trees, snapshots and stores lose nothing: they keep data, ACLs, versions,
// times, zxids, sequence numbers, sessions and their ephemeral znodes. Only /zookeeper/config is replaced by
// hquorum's own, because ZooKeeper's names the old servers.

// SaveTree writes a ZooKeeper's tree as a snapshot. It calls t.Complete first.
func SaveTree(t *datatree.Tree, out io.Writer, o Options) (Info, error) {
	t.Complete()
	w, err := NewWriter(out, Header{Made: o.made(), Hquorum: o.Version, Origin: FromZooKeeper, Packing: o.Packing})
	if err != nil {
		return Info{}, err
	}
	for key, value := range imageOf(t).Format1Records() {
		if err := w.Put(Record{Key: key, Value: value}); err != nil {
			return Info{}, err
		}
	}
	return w.Close(0, 0, t.Zxid)
}

// ErrUnreadable means that a snapshot contains a value that cannot be decoded.
var ErrUnreadable = errors.New("some of the snapshot cannot be read")

// LoadTree returns the tree of a snapshot in ZooKeeper's form, including its sessions.
func LoadTree(in io.Reader) (*Tree, error) {
	t, err := Open(in)
	if err != nil {
		return nil, err
	}
	if len(t.Unreadable) > 0 {
		return nil, fmt.Errorf("%w: %q", ErrUnreadable, t.Unreadable[0])
	}
	t.AddBuiltIn()
	return t, nil
}

// RestoreTree is like Restore, for a ZooKeeper's tree. It calls t.Complete first, and always keeps the sessions.
func RestoreTree(ctx context.Context, st store.Store, t *datatree.Tree, o RestoreOptions) (Report, error) {
	t.Complete()
	o.KeepSessions = true
	r := &restore{st: st, o: o}
	return r.run(ctx, func() error {
		r.image, r.last = imageOf(t), t.Zxid
		r.image.Copy = o.Source != nil
		r.info.Made, r.info.Origin = Options{}.made(), FromZooKeeper
		r.info.Format, r.info.LastZxid = record.Format, Hex(t.Zxid)
		r.info.Znodes, r.info.Sessions = t.Len(), len(t.Sessions)
		for p, n := range t.All() {
			r.info.DataBytes += int64(len(n.Data))
			if size := len(p) + record.NodeSize(n.Node); size > r.largest.bytes {
				r.largest.key, r.largest.bytes = string(p), size
			}
			if n.Owner.Kind() == znode.Ephemeral {
				r.info.Ephemerals++
			}
		}
		r.setFloor()
		r.floor = max(r.floor, t.Zxid+replica.ZxidJump)
		return nil
	})
}

func imageOf(t *datatree.Tree) *replica.Image {
	sessions := make(map[znode.SessionID]*record.Session, len(t.Sessions))
	for id, timeout := range t.Sessions {
		sessions[id] = &record.Session{Timeout: timeout, Password: proto.Password(id)}
	}
	nodes := func(yield func(znode.Path, tree.Node) bool) {
		for p, n := range t.All() {
			if !yield(p, tree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid}) {
				return
			}
		}
	}
	return replica.ImageOf(nodes, sessions, t.Zxid-1)
}
