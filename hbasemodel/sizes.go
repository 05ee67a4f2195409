package hbasemodel

import (
	"cmp"
	"slices"
)

// Sizes shows what comes closest to jute.maxbuffer, the largest first, twenty of
// each.
type Sizes struct {
	Observed Observed `json:"observed"`
	// Listings are the znodes with the longest lists of children.
	Listings []Listing `json:"listings"`
	// Largest are the znodes with the most data.
	Largest []ZnodeSize `json:"largest"`
}

// Listing is the list of a znode's children.
type Listing struct {
	Path     string `json:"path"`
	Children int    `json:"children"`
	// Bytes is what a getChildren reply has, which jute.maxbuffer limits.
	Bytes int64 `json:"bytes"`
}

// ZnodeSize is how much a znode holds.
type ZnodeSize struct {
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
}

const (
	mostSizes = 20
	// A reply is a header of 16 bytes and a list: its length in 4 bytes, and each
	// name behind its own length in 4.
	emptyListing = 16 + 4
	perName      = 4
)

// listing is the list of a znode's children, as it is counted.
type listing struct {
	children int
	bytes    int64
}

// largest holds the longest listings and the largest znodes, by path below the parent.
type largest struct {
	listings, data ranking
	view           *Sizes // nil if it must be rebuilt
}

// resize counts a znode in the list of its parent, or out of it, and updates what is largest.
func (c *cluster) resize(rel string, old, n *node) {
	was, is := length(old), length(n)
	if c.nodes[rel] == nil { // the backlog keeps no data
		is = 0
	}
	changed := c.largest.data.update(rel, was, is)
	if (old == nil) != (n == nil) && rel != "" {
		parent, by := above(rel), 1
		if n == nil {
			by = -1
		}
		l := c.listings[parent]
		before := l.reply()
		l.children += by
		l.bytes += int64(by * (perName + len(base(rel))))
		if c.listings[parent] = l; l.children == 0 {
			delete(c.listings, parent)
		}
		changed = c.largest.listings.update(parent, before, l.reply()) || changed
	}
	if changed {
		c.largest.view = nil
	}
}

// reply returns the size of the reply that lists the children, or 0 if there are none.
func (l listing) reply() int64 {
	if l.children == 0 {
		return 0
	}
	return emptyListing + l.bytes
}

func length(n *node) int64 {
	if n == nil {
		return 0
	}
	return int64(n.origin.Length)
}

func (c *cluster) sizes(o Observed) *Sizes {
	if c.largest.view == nil {
		c.largest.view = c.findLargest()
	}
	v := *c.largest.view
	v.Observed = o
	return &v
}

func (c *cluster) findLargest() *Sizes {
	listings := c.largest.listings.top(func(add func(string, int64)) {
		for rel, l := range c.listings {
			add(rel, l.reply())
		}
	})
	data := c.largest.data.top(func(add func(string, int64)) {
		for rel, n := range c.nodes {
			add(rel, length(n))
		}
	})
	v := &Sizes{Listings: make([]Listing, len(listings)), Largest: make([]ZnodeSize, len(data))}
	for i, z := range listings {
		v.Listings[i] = Listing{c.path(z.Path), c.listings[z.Path].children, z.Bytes}
	}
	for i, z := range data {
		v.Largest[i] = ZnodeSize{c.path(z.Path), z.Bytes}
	}
	return v
}

// path gives the path from the top.
func (c *cluster) path(rel string) string {
	if rel == "" {
		return c.parent
	}
	return c.parent + "/" + rel
}

// ranking keeps the largest of many sizes as they change. It keeps more than top returns, so that it seldom has to look
// at all of them again.
type ranking struct {
	// rows are the first ones by largerFirst, without a gap. They are all that there are if complete is set.
	rows     []ZnodeSize
	complete bool
}

func largerFirst(a, b ZnodeSize) int {
	if a.Bytes != b.Bytes {
		return cmp.Compare(b.Bytes, a.Bytes)
	}
	return cmp.Compare(a.Path, b.Path)
}

// update changes a size, and reports whether that changes the result of top. A size of 0 does not count.
func (r *ranking) update(path string, was, is int64) (changed bool) {
	if was == is {
		return false
	}
	if at, found := slices.BinarySearchFunc(r.rows, ZnodeSize{path, was}, largerFirst); found {
		r.rows, changed = slices.Delete(r.rows, at, at+1), at < mostSizes
	}
	at, _ := slices.BinarySearchFunc(r.rows, ZnodeSize{path, is}, largerFirst)
	if is == 0 || at == len(r.rows) && !r.complete {
		return changed
	}
	if r.rows = slices.Insert(r.rows, at, ZnodeSize{path, is}); len(r.rows) > 2*mostSizes {
		r.rows, r.complete = r.rows[:2*mostSizes], false
	}
	return changed || at < mostSizes
}

// top returns the largest sizes. If it has too few left, it calls all, which must add every size.
func (r *ranking) top(all func(add func(path string, bytes int64))) []ZnodeSize {
	if len(r.rows) < mostSizes && !r.complete {
		*r = ranking{complete: true}
		all(func(path string, bytes int64) { r.update(path, 0, bytes) })
	}
	return r.rows[:min(len(r.rows), mostSizes)]
}
