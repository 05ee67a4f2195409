package tree

import "github.com/hquorum/hquorum/shim/znode"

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
		return m.failed(i, err), err
	}
	return nil, nil
}

// failed returns the error of each op, given that the op at index at failed with err.
func (m Multi) failed(at int, err error) []error {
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
