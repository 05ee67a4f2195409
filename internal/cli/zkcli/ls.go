package zkcli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

func ls(ctx context.Context, c *call) error {
	watch := c.watched()
	if c.has("recursive") {
		return c.lsAll(ctx, c.path, watch)
	}
	names, s, err := c.Children(ctx, c.path, watch)
	if err != nil {
		return err
	}
	slices.Sort(names)
	found := struct {
		about
		Children []string `json:"children"`
	}{of(c.path, &s), slices.Concat([]string{}, names)}
	return c.printResult(found, func() {
		c.print("[%s]", listed(names))
		c.statIfAsked(s)
	})
}

// lsAll lists a subtree. It prints each path as it is found, unless Options.Format is set.
func (c *call) lsAll(ctx context.Context, p znode.Path, watch bool) error {
	paths := []znode.Path{}
	err := c.visit(ctx, p, watch, nil, func(p znode.Path) error {
		if c.o.Format != nil {
			paths = append(paths, p)
		} else {
			c.print("%s", named(p))
		}
		return nil
	})
	c.result = struct {
		about
		Paths []znode.Path `json:"paths"`
	}{of(p, nil), paths}
	return err
}

// visit calls do for a znode, then for its children in order of name, then for the subtree of each child, as zkCli
// does. If prepare is not nil, it is called with each batch of znodes before their children are listed. Znodes that are
// deleted meanwhile are skipped. Unreadable ones are logged, and cause an error at the end.
func (c *call) visit(
	ctx context.Context, p znode.Path, watch bool, prepare func([]znode.Path) error, do func(znode.Path) error,
) error {
	if _, _, err := c.Get(ctx, p, watch); err != nil {
		return err
	}
	if err := do(p); err != nil {
		return err
	}
	hidden := 0
	list := func(paths []znode.Path) ([]zkclient.Listing, error) {
		if prepare != nil {
			if err := prepare(paths); err != nil {
				return nil, err
			}
		}
		return c.ChildrenOfEach(ctx, paths, watch)
	}
	err := zkclient.Walk(p, list, func(l zkclient.Listing) error {
		switch {
		case errors.Is(l.Err, proto.NoAuth):
			hidden++
			c.logf("not readable: %s", named(l.Path))
		case l.Err != nil && !errors.Is(l.Err, proto.NoNode):
			return l.Err
		}
		for _, name := range l.Response.Children {
			if err := do(l.Path.Child(name)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if hidden > 0 {
		return fmt.Errorf("%snot all that is below %s could be read (%d left out); %s", errorTexts[proto.NoAuth][0], p,
			hidden, errorTexts[proto.NoAuth][1])
	}
	return nil
}
