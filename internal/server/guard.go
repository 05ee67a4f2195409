package server

import (
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// guardTimeout is how long a write waits for the guard. The tree stands still meanwhile.
const guardTimeout = 500 * time.Millisecond

// supervisedGuard returns a zkserver.Config.Guard that allows a write if the policy panics or hangs on it.
func supervisedGuard(policy *guard.Policy, part *supervisor.Part) func(conn.Guarded) error {
	check := shimsource.Guard(policy)
	return func(g conn.Guarded) error {
		if !policy.Concerns(string(g.Path)) {
			return nil
		}
		own, lent := g, &lentTree{tree: g.Tree}
		defer lent.takeBack()
		own.Data, own.Tree = slices.Clone(g.Data), lent
		refusal, _ := supervisor.Call(part, guardTimeout, func() error { return check(own) })
		return refusal
	}
}

// lentTree lets another goroutine read the tree for as long as the lender holds the tree's lock. Then it is empty.
type lentTree struct {
	mu   sync.Mutex
	tree conn.Tree
}

func (t *lentTree) takeBack() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tree = nil
}

// Node implements conn.Tree.
func (t *lentTree) Node(p znode.Path) *tree.Node {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tree == nil {
		return nil
	}
	return t.tree.Node(p)
}

// Ephemerals implements conn.Tree.
func (t *lentTree) Ephemerals(session znode.SessionID) []znode.Path {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tree == nil {
		return nil
	}
	return t.tree.Ephemerals(session)
}
