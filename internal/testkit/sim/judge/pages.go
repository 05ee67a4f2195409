package judge

import (
	"maps"
	"slices"
	"strings"
)

// pages checks that stored pages match the tree. The first pages define the initial tree.
func (j *court) pages(c *Change, pages []*page) bool {
	for _, p := range pages {
		if len(j.bounds) == 0 {
			for _, path := range slices.Sorted(maps.Keys(p.nodes)) {
				j.tree.put(path, 0, p.nodes[path])
			}
			continue
		}
		if path, ok := j.samePage(p); !ok {
			j.find(Violation{Property: "P19", Seq: c.Seq, Path: path}, "revision %d has a page from %q to %q as of %#x, where %q is not as it was then",
				c.Revision, p.from, p.to, p.at, path)
			return false
		}
	}
	return true
}

// samePage reports whether a page matches the tree as it was then. If not, it returns a path that differs.
func (j *court) samePage(p *page) (path string, ok bool) {
	then := j.tree.at(p.at)
	for _, path := range then.paths() {
		if is := place(path) >= place(p.from) && (p.to == "" || place(path) < place(p.to)); is != (p.nodes[path] != nil) {
			return path, false
		}
	}
	for path, got := range p.nodes {
		want := then.get(path)
		if want == nil || !same(got, want) || got.creates != want.creates || got.pzxid != want.pzxid {
			return path, false
		}
	}
	return "", true
}

// place returns a key that sorts paths as pages do: children come right after their parent.
func place(path string) string { return strings.ReplaceAll(path, "/", "\x00") }
