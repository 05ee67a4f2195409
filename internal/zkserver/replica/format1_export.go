package replica

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Format1Records yields the image's tree in format 1. See View.Format1Records.
func (i *Image) Format1Records() iter.Seq2[string, []byte] { return i.view.Format1Records() }

// Format1Records yields the keys and values of the tree in format 1, the format of build 70f9f03, sorted by key.
// ReadFormat1 is its inverse. All zxids are resolved, and the meta record is not included.
//
// The sequence stays valid after the View, and sorts and encodes only when it is used.
func (v *View) Format1Records() iter.Seq2[string, []byte] {
	type named struct {
		path znode.Path
		*tree.Node
	}
	nodes := make([]named, 0, len(v.nodes))
	for p, n := range v.nodes {
		nodes = append(nodes, named{p, n.Node})
	}
	rest := map[string]interface{ Append([]byte) []byte }{}
	for id, s := range v.sessions {
		rest[record.SessionKey(id)] = s
	}
	for s, a := range v.arrivals {
		rest[s.ArrivalKey()] = a
	}
	for s, d := range v.departures {
		rest[s.DepartureKey()] = d
	}
	return func(yield func(string, []byte) bool) {
		for _, n := range nodes {
			c := record.Counter{Creates: n.Creates, Children: n.Children, Pzxid: n.Pzxid}
			if c != (record.Counter{Pzxid: n.Czxid}) { // it has or had a child
				rest[record.CounterKey(n.path)] = c
			}
		}
		for _, key := range slices.Sorted(maps.Keys(rest)) {
			if !yield(key, rest[key].Append(nil)) {
				return
			}
		}
		slices.SortFunc(nodes, func(a, b named) int { return cmp.Compare(a.path, b.path) })
		for _, n := range nodes { // record.NodePrefix sorts after the other prefixes
			if !yield(record.NodeKey(n.path), record.AppendNode(nil, n.Node.Node)) {
				return
			}
		}
	}
}
