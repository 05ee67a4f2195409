package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

func (p *plan) delete(d Delete) error {
	if p.sessionErr != nil {
		return p.sessionErr
	}
	parentPath, ok := parentOf(d.Path)
	if !ok || d.Path.Special() {
		return ErrBadArguments
	}
	parent := p.Node(parentPath)
	switch {
	case parent == nil:
		return ErrNoNode
	case !p.allows(parent.ACL, znode.Delete):
		return ErrNoAuth
	}
	n := p.Node(d.Path)
	switch {
	case n == nil:
		return ErrNoNode
	case !matches(n.Version, d.Version):
		return ErrBadVersion
	case n.Children > 0:
		return ErrNotEmpty
	}
	p.remove(d.Path, n, parent)
	return nil
}

// deleteContainer deletes any childless znode that is not ephemeral. It is up to the client to check that the
// znode is a container. An Internal request deletes only outdated znodes, because the server may have looked
// at an older tree, and another znode may be at the path by now.
func (p *plan) deleteContainer(d DeleteContainer) error {
	parentPath, ok := parentOf(d.Path)
	if !ok || d.Path.Special() {
		return ErrBadArguments
	}
	n, parent := p.Node(d.Path), p.Node(parentPath)
	switch {
	case n == nil:
		return ErrNoNode
	case n.Children > 0:
		return ErrNotEmpty
	case n.Owner.Kind() == znode.Ephemeral, p.Internal && !n.Outdated(p.Now):
		return ErrBadVersion
	case p.sessionErr != nil:
		return p.sessionErr
	case !p.allows(parent.ACL, znode.Delete):
		return ErrNoAuth
	}
	p.remove(d.Path, n, parent)
	return nil
}

// remove deletes the znode n at path.
func (p *plan) remove(path znode.Path, n, parent *Node) {
	p.countUsage(path, quota.Usage{}.Minus(quota.Of(n.Data)))
	if p.noted(path, n) {
		p.recordDeparture(path, n)
	}
	p.change(record.Change{Kind: record.ZnodeDeleted, Path: path})
	p.office(path, n, false)
	p.setNode(path.Parent(), *parent).RemoveChild(p.zxid)
	p.nodes.set(path, nil)
}
