package tree

import (
	"strconv"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

func (p *plan) create(c Create) error {
	owner, err := p.ownerFor(c)
	if err == nil {
		err = p.sessionErr
	}
	if err != nil {
		return err
	}
	parentPath, ok := parentOf(c.Path)
	if !ok {
		return ErrBadArguments
	}
	acl, err := p.fixACL(c.ACL)
	if err != nil {
		return err
	}
	parent := p.Node(parentPath)
	switch {
	case parent == nil:
		return ErrNoNode
	case !p.allows(parent.ACL, znode.Create):
		return ErrNoAuth
	}
	path := c.Path
	if c.Mode.Sequential() {
		path = sequential(path, parent.Creates)
	}
	if path.Validate() != nil {
		return ErrBadArguments
	}
	switch {
	case p.Node(path) != nil:
		return ErrNodeExists
	case parent.Owner.Kind() == znode.Ephemeral:
		return ErrNoChildrenForEphemerals
	}
	if err := p.checkQuota(path, quota.Of(c.Data)); err != nil {
		return err
	}
	p.countUsage(path, quota.Of(c.Data))
	change := record.Change{Kind: record.ZnodeCreated, Path: path, Data: c.Data, ACL: acl, Owner: owner}
	p.change(change)
	p.setNode(parentPath, *parent).AddChild(p.zxid)
	n := p.setNode(path, NewNode(&change, p.zxid, p.Now))
	p.office(path, n, true)
	if id := owner.Session(); owner.Kind() == znode.Ephemeral {
		p.owned[id] = append(p.owned[id], path)
		if p.noted(path, n) {
			p.recordArrival(path, n, p.Batch.Session(id))
		}
	}
	return nil
}

// ownerFor returns the owner of the new znode. The opcode takes precedence over the mode: only KindContainer
// creates a container, so a plain create with ModeContainer creates a persistent znode.
func (p *plan) ownerFor(c Create) (znode.Owner, error) {
	switch {
	case !c.Mode.Valid():
		return 0, ErrBadArguments
	case c.Mode.TTL() && !p.ExtendedTypes:
		return 0, ErrUnimplemented
	case c.Mode.TTL() != (c.Kind == KindTTL):
		return 0, ErrBadArguments
	case c.Kind == KindTTL:
		owner, ok := znode.TTLOwner(c.TTL)
		if !ok {
			return 0, ErrBadArguments
		}
		return owner, nil
	case c.Kind == KindContainer:
		return znode.ContainerOwner, nil
	case !c.Mode.Ephemeral():
		return 0, nil
	case p.Internal: // there is no session that could own it
		return 0, ErrBadArguments
	}
	return znode.Owner(p.Request.Session), nil
}

// sequential appends n to p as Java's %010d does.
func sequential(p znode.Path, n int32) znode.Path {
	const width = 10
	buf := make([]byte, 0, len(p)+width+1)
	buf = append(buf, p...)
	digits := int64(n)
	pad := width
	if n < 0 {
		buf = append(buf, '-')
		digits = -digits
		pad--
	}
	var scratch [width]byte
	number := strconv.AppendInt(scratch[:0], digits, 10)
	for range pad - len(number) {
		buf = append(buf, '0')
	}
	return znode.Path(append(buf, number...))
}
