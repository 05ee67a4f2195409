package watch

import (
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Watch describes the watches that one watcher has at one path.
type Watch struct {
	Session znode.SessionID
	Path    znode.Path
	// Kinds has some of Data, Children, Persistent and Recursive, in that order.
	Kinds []Kind
}

// List returns, in any order, the watches of the given sessions that cover a path: those at the path, and the recursive
// ones above it. An empty list selects all sessions, and an empty path all paths. Watches that are added or removed
// during the call may be missed.
func (m *Manager) List(sessions []znode.SessionID, path znode.Path) (all []Watch) {
	for _, h := range m.holdersOf(sessions) {
		if path == "" {
			paths := append(sortedPaths(&m.mu, &h.entries[dataTable]), sortedPaths(&m.mu, &h.entries[childTable])...)
			slices.Sort(paths)
			for _, p := range slices.Compact(paths) {
				all = m.appendWatch(all, h, p, Data, Children, Persistent, Recursive)
			}
			continue
		}
		all = m.appendWatch(all, h, path, Data, Children, Persistent, Recursive)
		for p := path; p != znode.Root; {
			p = p.Parent()
			all = m.appendWatch(all, h, p, Recursive)
		}
	}
	return all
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

// appendWatch adds the watch of h at p, if it is of one of these kinds.
func (m *Manager) appendWatch(all []Watch, h *holder, p znode.Path, kinds ...Kind) []Watch {
	var has []Kind
	m.mu.Lock()
	for _, k := range kinds {
		if data, child := k.of(); m.data.contains(p, h, data) || m.child.contains(p, h, child) {
			has = append(has, k)
		}
	}
	m.mu.Unlock()
	if has == nil {
		return all
	}
	return append(all, Watch{h.watcher.SessionID(), p, has})
}
