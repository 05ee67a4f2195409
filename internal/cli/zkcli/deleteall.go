package zkcli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// maxBatch bounds the paths of a batch in bytes, so that it fits into any
// jute.maxbuffer.
const maxBatch = 256 << 10

func deleteAll(ctx context.Context, c *call) error {
	switch {
	case c.path == znode.Root:
		return errors.New("deleteall / would delete the data of all applications: name a znode")
	case znodepaths.Within(string(c.path), "/"+znodepaths.Reserved) && !znodepaths.Within(string(c.path), string(znode.Quota)+"/"):
		return fmt.Errorf("deleteall %s: that znode belongs to the quorum itself; `delquota` removes quotas", c.path)
	}
	tree, names, err := c.tree(ctx, c.path)
	if err != nil {
		return err
	}
	if err := c.spareHBase(ctx, tree, names); err != nil {
		return err
	}
	batch, _ := c.options.GetInt("batch") // it is one
	slices.Reverse(tree)                  // leaves first
	done := 0
	for todo := tree; len(todo) > 0; todo = tree[done:] {
		n := batchSize(todo, batch)
		if err := c.deleteSome(ctx, todo[:n]); err != nil {
			return fmt.Errorf("Failed to delete some node(s) in the subtree! %d of %d are gone: %w", done, len(tree), explain(err))
		}
		done += n
		c.progress("deleted", done, len(tree))
	}
	return c.printResult(struct {
		about
		Deleted int `json:"deleted"`
	}{of(c.path, nil), done}, func() {})
}

func (c *call) deleteSome(ctx context.Context, paths []znode.Path) error {
	if len(paths) > 1 {
		return c.DeleteAll(ctx, paths)
	}
	err := c.Delete(ctx, paths[0], -1)
	if errors.Is(err, proto.NoNode) {
		return nil // somebody else did
	}
	return err
}

// batchSize is how many of the paths make a batch.
func batchSize(paths []znode.Path, batch int) int {
	size := 0
	for n, p := range paths {
		if size += len(p); n > 0 && (n >= batch || size > maxBatch) {
			return n
		}
	}
	return len(paths)
}

// tree lists a znode and all below it, parents before children, and the names of
// the children of each.
func (c *call) tree(ctx context.Context, p znode.Path) ([]znode.Path, map[znode.Path][]string, error) {
	var all []znode.Path
	names := map[znode.Path][]string{}
	for todo := []znode.Path{p}; len(todo) > 0; {
		listings, err := c.ChildrenOfEach(ctx, todo[:min(len(todo), zkclient.Window)], false)
		if err != nil {
			return nil, nil, err
		}
		for _, l := range listings {
			todo = todo[1:]
			if errors.Is(l.Err, proto.NoNode) && l.Path != p {
				continue // deleted in the meantime
			}
			if l.Err != nil {
				return nil, nil, l.Err
			}
			all = append(all, l.Path)
			if len(l.Response.Children) > 0 {
				names[l.Path] = l.Response.Children
			}
			for _, name := range l.Response.Children {
				todo = append(todo, l.Path.Child(name))
			}
			c.progress("found", len(all), len(all)+len(todo))
		}
	}
	return all, names, nil
}

// often is how many znodes are between two words of progress.
const often = 1000

// progress tells how far a long command is, to somebody who looks.
func (c *call) progress(what string, n, all int) {
	if c.o.Progress && (n%often == 0 || n == all && all > often) {
		c.logf("%s %d of %d", what, n, all)
	}
}
