package replica

import (
	"iter"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// items yields everything in the tree, ordered by position and starting at from.
func (v *View) items(from record.Position) iter.Seq[record.Item] {
	return func(yield func(record.Item) bool) {
		if from.Znode() && !v.walk(znode.Root, znode.Path(from), yield) {
			return
		}
		for _, s := range sortedKeys(v.sessions, from, record.PositionOfSession) {
			if !yield(record.Item{Change: record.Change{Kind: record.SessionSet, ID: s.key, Session: v.sessions[s.key]}}) {
				return
			}
		}
		noted := map[record.Ephemeral]record.Change{}
		for e, d := range v.departures {
			noted[e] = record.Change{Kind: record.DepartureSet, Departure: d}
		}
		for e, a := range v.arrivals {
			noted[e] = record.Change{Kind: record.ArrivalSet, Arrival: a}
		}
		for _, e := range sortedKeys(noted, from, record.PositionOfEphemeral) {
			if !yield(record.Item{Change: e.key.About(noted[e.key])}) {
				return
			}
		}
	}
}

// positioned is a map key together with its position.
type positioned[K any] struct {
	key K
	at  record.Position
}

// sortedKeys returns the keys of m at or after from, ordered by position.
func sortedKeys[K comparable, V any](
	m map[K]V, from record.Position, position func(K) record.Position,
) []positioned[K] {
	all := make([]positioned[K], 0, len(m))
	for k := range m {
		if p := position(k); p.Compare(from) >= 0 {
			all = append(all, positioned[K]{k, p})
		}
	}
	slices.SortFunc(all, func(a, b positioned[K]) int { return a.at.Compare(b.at) })
	return all
}

// walk yields the znode at p and its descendants, skipping those before from. It returns false if yield did.
func (v *View) walk(p, from znode.Path, yield func(record.Item) bool) bool {
	n := v.nodes[p]
	if n == nil {
		return true
	}
	if record.PositionOf(p).Compare(record.PositionOf(from)) >= 0 {
		if !yield(record.Item{Change: record.Change{Path: p}, Node: &n.Node.Node, Creates: n.Creates, Pzxid: n.Pzxid}) {
			return false
		}
		from = ""
	}
	// Skip the children that sort before the next component of from.
	first := ""
	if rest, ok := strings.CutPrefix(string(from), strings.TrimSuffix(string(p), "/")+"/"); ok {
		first, _, _ = strings.Cut(rest, "/")
	}
	for name := range n.children.from(first) {
		if !v.walk(p.Child(string(name)), from, yield) {
			return false
		}
		from = ""
	}
	return true
}
