package datatree

import (
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// Fits reports whether txn can be the next transaction of a tree that is Whole. It helps to detect missing
// transactions: zxids do not reveal them across an election, and not every server sends digests, but most
// transactions depend on earlier ones. Fits checks only the first change of txn.
func (t *Tree) Fits(txn *Txn) bool {
	if len(txn.steps) == 0 || txn.Op == proto.OpCloseSession {
		return true
	}
	s := &txn.steps[0]
	if strings.HasPrefix(string(s.Path), string(znode.ZooKeeper)) { // each server changes these on its own
		return true
	}
	n := t.nodes[s.Path]
	switch s.Kind {
	case record.ZnodeCreated:
		parent := t.nodes[s.Path.Parent()]
		return n == nil && parent != nil && s.number <= parent.Creates+1
	case record.ZnodeDeleted:
		return n != nil
	case record.DataSet:
		return n != nil && s.number <= n.Version+1
	case record.ACLSet:
		return n != nil && s.number <= n.Aversion+1
	default:
		return true
	}
}
