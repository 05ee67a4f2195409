package replay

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
	scope := newClusters(ctx, &o)
	var tree *datatree.Tree
	err := o.readPoint(ctx, func(r *reading) (err error) {
		tree, err = r.tree(ctx, scope.loader(r))
		return err
	})
	if err != nil {
		return err
	}
	sink.Reset()
	newPublisher(tree, scope, sink).publishAll()
	sink.Ready(int64(tree.Zxid), at)
	return nil
}

// Tree returns the whole tree at the point o.At, and the time of that point.
func Tree(ctx context.Context, o Options) (all *datatree.Tree, end time.Time, err error) {
	err = o.readPoint(ctx, func(r *reading) (err error) {
		end = r.end
		all, err = r.tree(ctx, r.loader(nil))
		return err
	})
	return all, end, err
}

// tree returns the tree at the end of r.
func (r *reading) tree(ctx context.Context, load loader) (last *datatree.Tree, err error) {
	err = r.fromSnapshot(r.last, load, func(tree *datatree.Tree) error {
		if tree.Whole() {
			if _, err := r.treeTime(tree); err != nil {
				return err
			}
		}
		last = tree
		return r.apply(ctx, tree, func(txn *datatree.Txn) { tree.Apply(txn) })
	})
	return last, err
}
