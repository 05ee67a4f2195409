package hbasemodel

import (
	"cmp"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// rowCache holds the rows of one view, sorted by key. A change only marks rows as invalid, and the next read rebuilds
// them. Rows and slices that have been returned never change. Model.mu guards it.
type rowCache[R any] struct {
	cluster *cluster
	support support
	// build builds the row of a key from the cluster's znodes. It returns nil if the row no longer exists.
	build func(key string) *R
	order func(a, b string) int

	// keys is sorted by order, and rows[i] is the row of keys[i].
	keys    []string
	rows    []*R
	invalid map[string]struct{}
	stale   bool // every row is invalid
}

func newRowCache[R any](c *cluster, s support, build func(key string) *R) *rowCache[R] {
	return &rowCache[R]{cluster: c, support: s, build: build, order: cmp.Compare[string], rows: []*R{}, invalid: map[string]struct{}{}}
}

// znodeRows returns a cache with a row for each znode of a kind, keyed by path.
func znodeRows[R any](c *cluster, kind znodes.Kind, s support, build func(*node) *R) *rowCache[R] {
	s.homes = viewRoots[kind]
	r := newRowCache(c, s, func(rel string) *R {
		if n := c.nodes[rel]; n != nil && (!n.origin.Hidden || n.needsOnlyName() || kind == znodes.KindMeta) {
			return build(n)
		}
		return nil
	})
	c.byKind[kind] = r
	return r
}

// invalidate marks the row of key as invalid. The cluster's znodes must already be up to date.
func (r *rowCache[R]) invalidate(key string) {
	r.invalid[key] = struct{}{}
	// Invalid keys must not pile up while nobody reads. This read is rare enough for an amortized O(log n) per call.
	if len(r.invalid) > 1024+2*len(r.rows) {
		r.read()
	}
}

// invalidateAll marks all rows as invalid.
func (r *rowCache[R]) invalidateAll() { r.stale = true }

func (r *rowCache[R]) view(o Observed) *View[R] {
	rows := r.read()
	return &View[R]{Observed: o, Rows: rows, Keeping: r.cluster.keeping(len(rows), r.support)}
}

// read rebuilds the invalid rows, and returns all rows.
func (r *rowCache[R]) read() []*R {
	if r.stale {
		for _, key := range r.keys {
			r.invalid[key] = struct{}{}
		}
		r.stale = false
	}
	if len(r.invalid) > 0 && !r.replace() {
		r.merge()
	}
	clear(r.invalid)
	return r.rows
}

// replace is the fast path of merge. It returns false, and changes nothing, if a row was added or removed.
func (r *rowCache[R]) replace() bool {
	rows := slices.Clone(r.rows)
	for key := range r.invalid {
		i, found := slices.BinarySearchFunc(r.keys, key, r.order)
		if !found {
			return false
		}
		if rows[i] = r.build(key); rows[i] == nil {
			return false
		}
	}
	r.rows = rows
	return true
}

// merge rebuilds the invalid rows, and copies the others.
func (r *rowCache[R]) merge() {
	size := len(r.keys) + len(r.invalid)
	keys, rows := make([]string, 0, size), make([]*R, 0, size)
	from := 0
	for _, key := range slices.SortedFunc(maps.Keys(r.invalid), r.order) {
		i, found := slices.BinarySearchFunc(r.keys, key, r.order)
		keys, rows = append(keys, r.keys[from:i]...), append(rows, r.rows[from:i]...)
		if from = i; found {
			from++
		}
		if row := r.build(key); row != nil {
			keys, rows = append(keys, key), append(rows, row)
		}
	}
	r.keys, r.rows = append(keys, r.keys[from:]...), slices.Clip(append(rows, r.rows[from:]...))
}

// modifiedCopies applies change to copies of rows, because all readers share the originals.
func modifiedCopies[R any](rows []*R, change func(*R)) []*R {
	copies := make([]*R, len(rows))
	for i, row := range rows {
		copies[i] = new(*row)
		change(copies[i])
	}
	return copies
}
