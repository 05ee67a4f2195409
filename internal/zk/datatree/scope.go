package datatree

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Extent says how much of a znode a tree holds.
type Extent int

// The extents.
const (
	Nothing Extent = iota
	// Stub is a znode without its data.
	Stub
	Full
)

// Scope limits a tree to some of the znodes. Such a tree keeps no digest after it was read, and shares no memory with
// transactions. Apply assumes that a change outside the scope succeeds, and its result is valid until the next call.
type Scope interface {
	// Holds says how much of a znode the tree holds. It may say less than before only if Tree.Trim follows.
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

// IsPart reports whether the tree has a scope.
func (t *Tree) IsPart() bool { return t.scope != nil }

// Check calls that of the tree's scope, if it has one.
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

// extent says how much the tree holds of n. Whole depends on the znodes without an ACL, wherever they are.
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

// outside reports whether the tree cannot tell that there is no znode at p.
func (t *Tree) outside(p znode.Path) bool {
	return t.scope != nil && t.scope.Holds(p, false) == Nothing
}

// hold adds as much of a copy of n as the scope wants.
func (t *Tree) hold(p znode.Path, n *Node) {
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
