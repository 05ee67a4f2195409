package replay

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// protections are the znodes that were protected after a point in time.
type protections struct {
	mu      sync.Mutex
	paths   map[znode.Path]bool
	reached znode.Zxid // the last transaction that has been read
	read    time.Time  // when that was
}

// ProtectedLater reports whether an ACL was set on path after the point in time that kept visitors out. It also reports
// true if it cannot read the logs. Call it only after Follow has reached that point.
//
// present describes the znode that is at path now, or is nil. If that was there at the point already, its own ACL
// decides, and the answer is false.
func (q *Quorum) ProtectedLater(ctx context.Context, path string, present *hbasemodel.Stat) bool {
	var stayed bool
	q.set(func() { stayed = present != nil && present.Czxid <= int64(q.tree.Zxid) && !present.Ctime.After(q.end) })
	if stayed {
		return false
	}
	p := &q.later
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.read) > pollInterval {
		q.set(func() { p.reached = max(p.reached, q.last) })
		// The caller may be reading the files, and have the last slot.
		if q.o.readAtOnce(ctx, func(r *reading) error { return p.readOn(ctx, r.files) }) != nil {
			return true
		}
		p.read = time.Now()
	}
	return p.paths[znode.Path(path)]
}

// readOn reads the transactions that it has not seen yet. What gaps and damage have taken stays unknown.
func (p *protections) readOn(ctx context.Context, files *persistence.Archive) error {
	if p.paths == nil {
		p.paths = map[znode.Path]bool{}
	}
	setsACL := func(txn *datatree.Txn) bool { return txn.Op == proto.OpSetACL || txn.Op == proto.OpMulti }
	for {
		err := files.Scan(p.reached, setsACL, func(txn *datatree.Txn) bool {
			for at, acl := range txn.NewACLs() {
				if !withoutChildren(at, &datatree.Node{Node: record.Node{ACL: acl}}).Public() {
					p.paths[znode.Path(strings.Clone(string(at)))] = true
				}
			}
			p.reached = txn.Zxid
			return ctx.Err() == nil
		})
		var gap *persistence.Gap
		switch {
		case errors.As(err, &gap) && gap.Next.Zxid > p.reached:
			p.reached = gap.Next.Zxid
		case err == nil, errors.Is(err, datatree.ErrDamaged):
			return ctx.Err()
		default:
			return err
		}
	}
}
