package zkcli

import (
	"context"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/shim/znode"
)

// value decodes data of HBase's; nil if the znode is in no cluster or nobody knows
// what it is.
func (c *call) value(ctx context.Context, p znode.Path, data []byte) *znodes.Value {
	parent, ok := c.cluster(ctx, p)
	if !ok {
		return nil
	}
	v := znodes.Decode(strings.TrimPrefix(string(p), string(parent)), data)
	if v.Kind == znodes.KindUnknown {
		return nil
	}
	return &v
}

// cluster gives the parent of the HBase cluster that a znode is part of, the
// outermost if several are above it.
func (c *call) cluster(ctx context.Context, p znode.Path) (parent znode.Path, ok bool) {
	if znodepaths.Within(string(p), "/"+znodepaths.Reserved) {
		return "", false
	}
	var above []znode.Path
	for ; p != znode.Root; p = p.Parent() {
		above = append(above, p)
	}
	for _, a := range slices.Backward(above) {
		if c.isCluster(ctx, a) {
			return a, true
		}
	}
	return "", false
}

// isCluster looks at the names of the children, once a session where there is one.
func (c *call) isCluster(ctx context.Context, p znode.Path) bool {
	if c.clusters[p] {
		return true
	}
	names, _, err := c.Children(ctx, p, false)
	if err != nil || !marked(names) { // whoever may not look is shown the data as they are
		return false
	}
	c.clusters[p] = true
	return true
}

func marked(names []string) bool {
	return znodepaths.Marked(func(name string) bool { return slices.Contains(names, name) })
}
