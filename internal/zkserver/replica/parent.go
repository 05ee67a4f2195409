package replica

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// lastParent is the znode whose children the current record has changed last. A record often changes many children of
// one znode. No reader sees the tree in between, so one copy of the parent, and one search for its page, serve all.
type lastParent struct {
	node *tree.Node
	part int // its index in pages.parts
}

// changeParent updates the znode n at p, which has gained or lost a child.
func (r *Replica) changeParent(p znode.Path, n *node, zxid znode.Zxid, change func(*tree.Node, znode.Zxid)) {
	v := r.view
	if n.Node != r.lastParent.node {
		next := *n.Node
		n.Node = &next
		r.lastParent = lastParent{n.Node, v.pages.find(record.PositionOf(p))}
	}
	v.digest -= n.hash()
	change(n.Node, zxid)
	v.digest += n.hash()
	v.pages.parts[r.lastParent.part].markChanged(zxid)
}
