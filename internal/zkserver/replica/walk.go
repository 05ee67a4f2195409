package replica

import (
	"iter"
	"slices"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Walk traverses subtrees, parents first and siblings by name. It may span several Views, between which the tree can
// change. It visits the children that a znode had when it was visited and that still exist.
type Walk struct {
	todo []siblings // a stack; no entry is empty
}

// siblings are znodes that have not been visited yet. Their paths are built only when needed, because a View blocks all
// writes and a znode may have a million children.
type siblings struct {
	parent znode.Path
	names  []string
}

// NewWalk returns a Walk over the subtrees at roots, in that order.
func NewWalk(roots ...znode.Path) *Walk {
	w := &Walk{}
	for _, p := range slices.Backward(roots) {
		w.todo = append(w.todo, siblings{p.Parent(), []string{p.Name()}})
	}
	return w
}

// Done reports whether no znode is left.
func (w *Walk) Done() bool { return len(w.todo) == 0 }

// Next yields the next znodes, up to limit of them.
func (w *Walk) Next(v *View, limit int) iter.Seq2[znode.Path, *tree.Node] {
	return func(yield func(znode.Path, *tree.Node) bool) {
		for n := 0; n < limit && !w.Done(); n++ {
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
