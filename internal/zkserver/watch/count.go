package watch

import (
	"cmp"
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// PathCount is the number of watches at a path.
type PathCount struct {
	Path  znode.Path
	Count int
}

// Counts returns the number of watches that each session has and that there are
// at each path, sorted by path: those of both tables, so that either sums up to
// Count unless watches come or go meanwhile.
func (m *Manager) Counts() (bySession map[znode.SessionID]int, byPath []PathCount) {
	m.mu.Lock()
	paths := len(m.data.paths) + len(m.child.paths)
	m.mu.Unlock()
	byPath = make([]PathCount, 0, paths) // without the lock: a large allocation may have to help the garbage collector
	m.mu.Lock()
	bySession = m.bySession()
	for _, t := range []*table{&m.data, &m.child} {
		for p, s := range paced(&m.mu, t.paths) {
			byPath = append(byPath, PathCount{p, len(s.entries)})
		}
	}
	m.mu.Unlock()
	slices.SortFunc(byPath, func(a, b PathCount) int { return cmp.Compare(a.Path, b.Path) })
	return bySession, merge(byPath)
}

// CountBySession returns the number of watches that each session has, of both
// tables. It is cheaper than Counts.
func (m *Manager) CountBySession() map[znode.SessionID]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.bySession()
}

// bySession is CountBySession, with mu held.
func (m *Manager) bySession() map[znode.SessionID]int {
	counts := make(map[znode.SessionID]int, len(m.holders))
	for w, h := range m.holders {
		counts[w.SessionID()] += len(h.entries[dataTable]) + len(h.entries[childTable])
	}
	return counts
}

// merge sums up neighbours at the same path.
func merge(counts []PathCount) []PathCount {
	out := counts[:0]
	for _, c := range counts {
		if n := len(out); n > 0 && out[n-1].Path == c.Path {
			out[n-1].Count += c.Count
			continue
		}
		out = append(out, c)
	}
	return out
}
