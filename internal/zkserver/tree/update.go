package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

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
