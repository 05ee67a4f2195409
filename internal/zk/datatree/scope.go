package datatree

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Extent is how much of a znode a tree holds.
type Extent int

// The extents.
const (
	Nothing Extent = iota
	// Stub is a znode without its data.
	Stub
	Full
)

// Scope limits a tree to some of the znodes. Such a tree does not update its digest after it was read, and shares no
// memory with transactions. Its Apply assumes that a change outside the scope succeeds, and returns a result that is
// valid only until the next call.
type Scope interface {
	// Holds returns how much of a znode the tree holds. It may return less than before only if Tree.Trim is called
	// next.
	Holds(p znode.Path, ephemeral bool) Extent
	// Check is called as the tree grows. It may narrow the scope, and its error stops the reading.
	Check(t *Tree) error
}

// ErrStopped wraps an error of Scope.Check.
var ErrStopped = errors.New("the files were not read to the end")

// nodeBytes is the memory that a znode takes apart from its path and its data.
const nodeBytes = 192

// Bytes estimates the memory that the znode takes, if it is at p.
func (n *Node) Bytes(p znode.Path) int64 { return int64(nodeBytes + len(p) + len(n.Data)) }

// Bytes estimates the memory that the znodes take.
func (t *Tree) Bytes() int64 { return t.bytes }

// HasScope reports whether the tree has a scope.
func (t *Tree) HasScope() bool { return t.scope != nil }

// Check calls Scope.Check if the tree has a scope.
func (t *Tree) Check() error {
	if t.scope == nil {
		return nil
	}
	if err := t.scope.Check(t); err != nil {
		return fmt.Errorf("%w: %w", ErrStopped, err)
	}
	return nil
}

// Trim drops what the scope no longer holds.
func (t *Tree) Trim() {
	for p, n := range t.nodes {
		switch t.extent(p, n) {
		case Nothing:
			t.remove(p, n)
		case Stub:
			t.bytes -= int64(len(n.Data))
			n.Data, n.stub = nil, true
		case Full:
		}
	}
}

// extent returns how much of n the tree holds. A znode with an unknown ACL is kept even outside the scope, because
// Whole depends on it.
func (t *Tree) extent(p znode.Path, n *Node) Extent {
	if t.scope == nil {
		return Full
	}
	held := t.scope.Holds(p, n.Owner.Kind() == znode.Ephemeral)
	if held == Nothing && t.withoutACL[p] {
		return Stub
	}
	return held
}

// outsideScope reports whether p is outside the scope, so that the tree does not know whether the znode exists.
func (t *Tree) outsideScope(p znode.Path) bool {
	return t.scope != nil && t.scope.Holds(p, false) == Nothing
}

// putInScope adds a copy of n to the tree, in full, as a stub or not at all, as the scope requires.
func (t *Tree) putInScope(p znode.Path, n *Node) {
	extent := t.extent(p, n)
	if extent == Nothing {
		return
	}
	held := new(*n)
	held.stub = extent == Stub
	held.Data = t.dataFor(held, n.Data)
	if t.scope != nil {
		if !slices.Equal(t.lastACL, n.ACL) {
			t.lastACL = n.ACL
		}
		held.ACL = t.lastACL
	}
	t.put(p, held)
}

// dataFor returns what n keeps of its data.
func (t *Tree) dataFor(n *Node, data []byte) []byte {
	switch {
	case t.scope == nil:
		return data
	case n.stub:
		return nil
	}
	return bytes.Clone(data)
}
