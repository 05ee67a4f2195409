package tree

import (
	"strconv"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file plans the operations on znodes: create, delete, setData, setACL, check and multi. The order of the checks
// in each is ZooKeeper's, because it decides which error a client gets.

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
	p.recordRegistration(path, n, true)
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
	p.recordRegistration(path, n, false)
	p.setNode(path.Parent(), *parent).RemoveChild(p.zxid)
	p.nodes.set(path, nil)
}

func (p *plan) setData(d SetData) error {
	n, err := p.existing(d.Path)
	switch {
	case err != nil:
		return err
	case !p.allows(n.ACL, znode.Write):
		return ErrNoAuth
	}
	change := quota.Of(d.Data).Minus(quota.Of(n.Data))
	if err := p.checkQuota(d.Path, change); err != nil {
		return err
	}
	if !matches(n.Version, d.Version) {
		return ErrBadVersion
	}
	p.countUsage(d.Path, change)
	p.change(record.Change{Kind: record.DataSet, Path: d.Path, Data: d.Data})
	p.setNode(d.Path, *n).SetData(d.Data, p.zxid, p.Now)
	return nil
}

func (p *plan) setACL(a SetACL) error {
	if err := p.checkPath(a.Path); err != nil {
		return err
	}
	acl, err := p.fixACL(a.ACL)
	if err != nil {
		return err
	}
	n, err := p.existing(a.Path)
	switch {
	case err != nil:
		return err
	case !p.allows(n.ACL, znode.Admin):
		return ErrNoAuth
	case !matches(n.Aversion, a.Version):
		return ErrBadVersion
	}
	p.change(record.Change{Kind: record.ACLSet, Path: a.Path, ACL: acl})
	p.setNode(a.Path, *n).SetACL(acl)
	return nil
}

func (p *plan) check(c Check) error {
	n, err := p.existing(c.Path)
	switch {
	case err != nil:
		return err
	case !p.allows(n.ACL, znode.Read):
		return ErrNoAuth
	case !matches(n.Version, c.Version):
		return ErrBadVersion
	}
	return nil
}

// checkPath returns the session's error if there is one, and otherwise validates path.
func (p *plan) checkPath(path znode.Path) error {
	switch {
	case p.sessionErr != nil:
		return p.sessionErr
	case path.Validate() != nil:
		return ErrBadArguments
	}
	return nil
}

// existing returns the znode at path, or an error.
func (p *plan) existing(path znode.Path) (*Node, error) {
	if err := p.checkPath(path); err != nil {
		return nil, err
	}
	n := p.Node(path)
	if n == nil {
		return nil, ErrNoNode
	}
	return n, nil
}

// multi plans all ops or none. errs has the error of each op if one fails.
func (p *plan) multi(m Multi) (errs []error, err error) {
	before := p.mark()
	for i, op := range m.Ops {
		switch op := inMulti(op).(type) {
		case Create, Delete, SetData, Check:
			err = p.apply(op)
		default:
			err = ErrUnimplemented
		}
		if err == nil {
			continue
		}
		p.rollback(before)
		return m.opErrors(i, err), err
	}
	return nil, nil
}

// opErrors returns the error of each op, given that the op at index at failed with err.
func (m Multi) opErrors(at int, err error) []error {
	errs := make([]error, len(m.Ops))
	errs[at] = err
	for i := at + 1; i < len(errs); i++ {
		errs[i] = ErrRuntimeInconsistency
	}
	return errs
}

// inMulti returns op as ZooKeeper interprets it within a multi (class Op). There, a mode that has its own
// opcode overrides the opcode that was sent, and a createTTL without a TTL mode is a plain create.
func inMulti(op Op) Op {
	c, ok := op.(Create)
	switch {
	case !ok, c.Mode.TTL():
		return op
	case c.Mode == znode.ModeContainer:
		c.Kind = KindContainer
	case c.Kind == KindTTL:
		c.Kind = KindCreate
	}
	return c
}
