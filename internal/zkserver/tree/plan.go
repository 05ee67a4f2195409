package tree

import (
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// plan is one request on its way into a batch.
type plan struct {
	*Batch
	Request
	zxid znode.Zxid
	// sessionErr is what is wrong with the request's session. It is not always
	// the first thing to be wrong.
	sessionErr error
}

// run plans the request. errs are those of the ops of a Multi that fails.
func (p *plan) run() (errs []error, err error) {
	if !p.Internal {
		p.sessionErr = p.checkSession(p.Request.Session)
	}
	before := len(p.changes)
	if m, ok := p.Op.(Multi); ok {
		errs, err = p.multi(m)
	} else {
		err = p.apply(p.Op)
	}
	if err == nil && !p.Internal && len(p.changes) > before {
		p.recordClient()
	}
	return errs, err
}

// recordClient notes who the session's client is, where the log does not know it yet.
func (p *plan) recordClient() {
	s := p.Batch.Session(p.Request.Session)
	client := record.Client{Address: p.From, User: p.Identity.User()}
	if s != nil && s.Client != client {
		known := *s
		known.Client = client
		p.setSession(p.Request.Session, &known)
	}
}

// apply plans one op. It changes the batch only if the op succeeds.
func (p *plan) apply(op Op) error {
	switch op := op.(type) {
	case Create:
		return p.create(op)
	case Delete:
		return p.delete(op)
	case DeleteContainer:
		return p.deleteContainer(op)
	case SetData:
		return p.setData(op)
	case SetACL:
		return p.setACL(op)
	case Check:
		return p.check(op)
	case CloseSession:
		return p.closeSession(op)
	}
	return p.internal(op)
}

// internal plans the ops that clients cannot ask for.
func (p *plan) internal(op Op) error {
	if !p.Internal {
		return ErrUnimplemented
	}
	switch op := op.(type) {
	case OpenSession:
		return p.openSession(op)
	case MoveSession:
		return p.moveSession(op)
	case DeleteEphemerals:
		return p.deleteEphemerals(op)
	case SetArrival:
		return p.setArrival(op)
	case ForgetDepartures:
		for _, s := range op.Znodes {
			p.change(s.About(record.Change{Kind: record.DepartureForgotten}))
		}
		return nil
	case NoOp:
		return nil
	}
	return ErrUnimplemented
}

func (p *plan) allows(acl []znode.ACL, perms znode.Perms) bool {
	return p.Internal || p.Identity.Allow(acl, perms)
}

func (p *plan) fixACL(acl []znode.ACL) ([]znode.ACL, error) {
	if p.Internal {
		return acl, nil
	}
	fixed, err := p.Identity.Fix(acl)
	if err != nil {
		return nil, ErrInvalidACL
	}
	return fixed, nil
}

// parentOf returns the path of what would be p's parent if p were valid; ok is
// false without any. The root's name is empty there.
func parentOf(p znode.Path) (parent znode.Path, ok bool) {
	slash := strings.LastIndexByte(string(p), '/')
	if slash < 0 || strings.IndexByte(string(p), 0) >= 0 {
		return "", false
	}
	if slash == 0 {
		return znode.Root, true
	}
	return p[:slash], true
}

// matches reports whether a znode's version is the expected one; -1 is any.
func matches(version, expected int32) bool { return expected == -1 || expected == version }
