package replay

import (
	"errors"
	"hash/maphash"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// errCrowded means that a subtree is large enough to find out first which of its znodes change.
var errCrowded = errors.New("the subtree is large")

// Holds implements datatree.Scope. A historian needs the znodes whose changes it reports in detail, those above them,
// and those that name a session's owner. The end of a session need not list the ephemeral znodes that it deletes.
func (h *historian) Holds(p znode.Path, ephemeral bool) datatree.Extent {
	switch {
	case h.details(p) && (ephemeral || h.changing == nil || h.changing.has(p)):
		return datatree.Full
	case ephemeral && znodepaths.Noted(string(p), h.o.Roots):
		return datatree.Full
	case ephemeral && h.wants(p), h.above[p]:
		return datatree.Stub
	}
	return datatree.Nothing
}

// Check implements datatree.Scope.
func (h *historian) Check(t *datatree.Tree) error {
	if h.only == nil && h.changing == nil && t.Bytes() > h.o.spare() {
		return errCrowded
	}
	return h.allow(t.Bytes() + h.changing.bytes())
}

// findChanging puts into h.changing the znodes that the report needs beside those of tree: those that are set or
// deleted later on, and the ancestors of all that may change.
func (h *historian) findChanging(r *reading, tree *datatree.Tree) (err error) {
	for p := range tree.All() { // ephemeral znodes may go without being named
		h.changing.addAncestors(p)
	}
	note := func(txn *datatree.Txn) bool {
		for p, kind := range txn.Paths() {
			if !h.wants(p) {
				continue
			}
			if h.changing.addAncestors(p); kind != record.ZnodeCreated {
				h.changing.add(p)
			}
		}
		err = h.allow(h.changing.bytes())
		return txn.Zxid < r.last && err == nil
	}
	if tree.Zxid < r.last {
		_ = r.files.Scan(tree.Zxid, datatree.Everything, note) // the replay reports errors
	}
	return err
}

// pathSet is a set of paths that takes little memory, and may seem to have a few more.
type pathSet struct {
	seed   maphash.Seed
	hashes map[uint64]struct{}
}

func newPathSet() *pathSet { return &pathSet{maphash.MakeSeed(), map[uint64]struct{}{}} }

// add adds p, and reports whether it is new.
func (s *pathSet) add(p znode.Path) bool {
	before := len(s.hashes)
	s.hashes[maphash.String(s.seed, string(p))] = struct{}{}
	return len(s.hashes) > before
}

func (s *pathSet) addAncestors(p znode.Path) {
	for p != znode.Root && s.add(p.Parent()+"/") { // with a slash, it says that the ancestors are there, too
		p = p.Parent()
		s.add(p)
	}
}

func (s *pathSet) has(p znode.Path) bool {
	_, has := s.hashes[maphash.String(s.seed, string(p))]
	return has
}

func (s *pathSet) bytes() int64 {
	const perHash = 24
	if s == nil {
		return 0
	}
	return perHash * int64(len(s.hashes))
}
