package zkcli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

func syncPath(ctx context.Context, c *call) error {
	if err := c.Sync(ctx, c.path); err != nil {
		return err
	}
	return c.printResult(of(c.path, nil), func() { c.print("Sync is OK") })
}

func ephemerals(ctx context.Context, c *call) error {
	prefix := znode.Root
	if len(c.args) > 0 {
		prefix = znode.Path(c.args[0])
	}
	paths, err := c.Ephemerals(ctx, prefix)
	if err != nil {
		return err
	}
	slices.Sort(paths)
	return c.printResult(struct {
		Ephemerals []znode.Path `json:"ephemerals"`
	}{slices.Concat([]znode.Path{}, paths)}, func() {
		c.print("[%s]", listed(paths))
	})
}

func descendants(ctx context.Context, c *call) error {
	n, err := c.Descendants(ctx, c.path)
	if err != nil {
		return err
	}
	return c.printResult(struct {
		about
		Number int32 `json:"number"`
	}{of(c.path, nil), n}, func() { c.print("%d", n) })
}

func config(ctx context.Context, c *call) error {
	if c.has("watch") {
		c.warnSessionEnds("the watch ends")
	}
	data, s, err := c.Get(ctx, znode.Config, c.has("watch"))
	if err != nil {
		return err
	}
	return c.printResult(described(znode.Config, s, data, nil), func() {
		c.print("%s", data)
		if len(data) == 0 {
			c.logf("this quorum keeps no dynamic configuration: a standalone ZooKeeper has none, and an hquorum's servers are those of its etcd (`hquorum member list`)")
		}
		c.statIfAsked(s)
	})
}

func version(ctx context.Context, c *call) error {
	server := "it does not say (4lw.commands.whitelist)"
	if text, err := c.Word(ctx, "srvr"); err == nil {
		for line := range strings.Lines(text) {
			if v, ok := strings.CutPrefix(line, "Zookeeper version: "); ok {
				server = strings.TrimSpace(v)
			}
		}
	}
	found := map[string]string{"cli": "hquorum", "protocol": "ZooKeeper 3.9", "server": server}
	return c.printResult(found, func() {
		c.print("ZooKeeper CLI version: that of hquorum, for the protocol of ZooKeeper 3.9")
		c.print("%s", fmt.Sprintf("Server version: %s", server))
	})
}
