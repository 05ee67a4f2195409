package past

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zk/datatree"
)

// Was implements hbasemodel.Historian.
func (q *Quorum) Was(ctx context.Context, at time.Time, sink hbasemodel.Sink) error {
	o := q.o
	o.At = Point{Time: at}
	tree, _, err := Tree(ctx, o)
	if err != nil {
		return err
	}
	sink.Reset()
	newPublisher(tree, q.o, sink).publishAll()
	sink.Ready(int64(tree.Zxid), at)
	return nil
}

// Tree returns the whole tree at the point o.At, and the time of that point.
func Tree(ctx context.Context, o Options) (all *datatree.Tree, end time.Time, err error) {
	err = o.readPoint(ctx, func(r *reading) error {
		end = r.end
		return r.fromSnapshot(r.last, func(tree *datatree.Tree) error {
			if tree.Whole() {
				if _, err := r.treeTime(tree); err != nil {
					return err
				}
			}
			all = tree
			return r.apply(ctx, tree, func(txn *datatree.Txn) { tree.Apply(txn) })
		})
	})
	return all, end, err
}
