package replica

import (
	"iter"
	"slices"

	"github.com/hquorum/hquorum/internal/shim/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Walk goes through znodes and all that is below them, parents first and siblings by name. It may
// take several Views, between which the tree changes: it finds those children that a znode had when
// it was visited, and that are still there.
type Walk struct {
	todo []siblings // the next ones last; none is empty
}

// siblings are znodes that are still to be visited. Each gets its path only then: the tree stands
// still during a View, and a znode may have a million children.
type siblings struct {
	parent znode.Path
	names  []string
}

// NewWalk returns a Walk that begins at roots, in their order.
func NewWalk(roots ...znode.Path) *Walk {
	w := &Walk{}
	for _, p := range slices.Backward(roots) {
		w.todo = append(w.todo, siblings{p.Parent(), []string{p.Name()}})
	}
	return w
}

// Done reports whether no znode is left.
func (w *Walk) Done() bool { return len(w.todo) == 0 }

// Next goes through the next znodes, but not more than so many.
func (w *Walk) Next(v *View, most int) iter.Seq2[znode.Path, *tree.Node] {
	return func(yield func(znode.Path, *tree.Node) bool) {
		for n := 0; n < most && !w.Done(); n++ {
			p := w.take()
			node := v.Node(p)
			if node == nil {
				continue
			}
			if names := v.Children(p); len(names) > 0 {
				w.todo = append(w.todo, siblings{p, names})
			}
			if !yield(p, node) {
				return
			}
		}
	}
}

// take returns the next path.
func (w *Walk) take() znode.Path {
	last := len(w.todo) - 1
	s := &w.todo[last]
	p := s.parent.Child(s.names[0])
	if s.names = s.names[1:]; len(s.names) == 0 {
		w.todo = slices.Delete(w.todo, last, last+1)
	}
	return p
}
