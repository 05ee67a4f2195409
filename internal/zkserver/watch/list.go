package watch

import (
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Watch describes the watches that one watcher has at one path.
type Watch struct {
	Session znode.SessionID
	Path    znode.Path
	Kinds   Kinds
}

// Kinds is a set of Data, Children, Persistent and Recursive. Each is the bit 1<<Kind.
type Kinds uint8

// AllKinds is the largest set.
const AllKinds Kinds = 1<<Data | 1<<Children | 1<<Persistent | 1<<Recursive

// Has reports whether k is in the set.
func (s Kinds) Has(k Kind) bool { return s&(1<<k) != 0 }

// Each calls found, in any order, for the watches of the given sessions that cover a path: those at the path, and the
// recursive ones above it. An empty list selects all sessions, and an empty path all paths. It needs no memory for the
// watches. Those that come or go meanwhile may be missed or repeated; found may call the Manager.
func (m *Manager) Each(sessions []znode.SessionID, path znode.Path, found func(Watch)) {
	for _, h := range m.holdersOf(sessions) {
		report := func(p znode.Path, wanted Kinds) {
			if kinds := h.kindsAt(p) & wanted; kinds != 0 {
				m.mu.Unlock()
				found(Watch{h.watcher.SessionID(), p, kinds})
				m.mu.Lock()
			}
		}
		m.mu.Lock()
		if path == "" {
			for p := range h.entries[dataTable] {
				report(p, AllKinds)
			}
			for p := range paced(&m.mu, h.entries[childTable]) {
				if h.entries[dataTable][p] == nil {
					report(p, AllKinds)
				}
			}
		} else {
			report(path, AllKinds)
			for p := path; p != znode.Root; {
				p = p.Parent()
				report(p, 1<<Recursive)
			}
		}
		m.mu.Unlock()
	}
}

// holdersOf returns the holders of the given sessions, or all holders if the list is empty.
func (m *Manager) holdersOf(sessions []znode.SessionID) (all []*holder) {
	sessions = slices.Sorted(slices.Values(sessions))
	m.mu.Lock()
	defer m.mu.Unlock()
	for w, h := range m.holders {
		if _, wanted := slices.BinarySearch(sessions, w.SessionID()); wanted || len(sessions) == 0 {
			all = append(all, h)
		}
	}
	return all
}

// kindsAt returns how h watches p. The caller holds Manager.mu.
func (h *holder) kindsAt(p znode.Path) (kinds Kinds) {
	onData, onChildren := h.entries[dataTable][p], h.entries[childTable][p]
	for _, k := range [...]Kind{Data, Children, Persistent, Recursive} {
		data, child := k.of()
		if onData != nil && onData.modes&data != 0 || onChildren != nil && onChildren.modes&child != 0 {
			kinds |= 1 << k
		}
	}
	return kinds
}
