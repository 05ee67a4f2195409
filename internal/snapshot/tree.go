package snapshot

import (
	"cmp"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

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
