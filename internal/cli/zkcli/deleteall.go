package zkcli

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has deleteall, which deletes a subtree in batches, and the check that refuses to delete znodes that an
// HBase cluster needs.

// maxBatch limits the total length of the paths in a batch, in bytes, so that the multi fits into any jute.maxbuffer.
const maxBatch = 256 << 10

func deleteAll(ctx context.Context, c *call) error {
	switch {
	case c.path == znode.Root:
		return errors.New("deleteall / would delete the data of all applications: name a znode")
	case znodepaths.Within(string(c.path), "/"+znodepaths.Reserved) &&
		!znodepaths.Within(string(c.path), string(znode.Quota)+"/"):
		return fmt.Errorf("deleteall %s: that znode belongs to the quorum itself; `delquota` removes quotas", c.path)
	}
	tree, names, err := c.listTree(ctx, c.path)
	if err != nil {
		return err
	}
	if err := c.protectHBase(ctx, tree, names); err != nil {
		return err
	}
	batch, _ := c.options.GetInt("batch") // the flag is an int
	slices.Reverse(tree)                  // leaves first
	done := 0
	for todo := tree; len(todo) > 0; todo = tree[done:] {
		n := batchSize(todo, batch)
		if err := c.deleteSome(ctx, todo[:n]); err != nil {
			return fmt.Errorf("Failed to delete some node(s) in the subtree! %d of %d are gone: %w", done, len(tree),
				explain(err))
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
		return nil // another client has deleted it
	}
	return err
}

// batchSize returns how many of the paths go into the next batch.
func batchSize(paths []znode.Path, batch int) int {
	size := 0
	for n, p := range paths {
		if size += len(p); n > 0 && (n >= batch || size > maxBatch) {
			return n
		}
	}
	return len(paths)
}

// listTree returns a znode and its descendants, parents before children, and the names of the children of each.
func (c *call) listTree(ctx context.Context, p znode.Path) ([]znode.Path, map[znode.Path][]string, error) {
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

// progressInterval is the number of znodes between two progress messages.
const progressInterval = 1000

// progress reports the progress of a long command, if Options.Progress is set.
func (c *call) progress(what string, n, all int) {
	if c.o.Progress && (n%progressInterval == 0 || n == all && all > progressInterval) {
		c.logf("%s %d of %d", what, n, all)
	}
}

// irreplaceable matches the znodes that even a stopped HBase needs: its replication peers, and their queues of WALs and
// HFiles.
var irreplaceable = []string{"replication/peers/*", "replication/rs/*/*", "replication/hfile-refs/*/*"}

// protectHBase refuses a deletion that would harm an HBase cluster, unless the command has --force. targets are the
// znodes to delete, beginning with the command's path, and names holds their children.
func (c *call) protectHBase(ctx context.Context, targets []znode.Path, names map[znode.Path][]string) error {
	if c.has("force") {
		return nil
	}
	var parents []znode.Path
	for p := c.path; p != znode.Root; p = p.Parent() {
		parents = append(parents, p)
	}
	for _, p := range targets[1:] {
		if marked(names[p]) {
			parents = append(parents, p)
		}
	}
	for _, parent := range parents {
		harm, err := c.describeHarm(ctx, parent, targets)
		if err != nil {
			return err
		}
		if harm != "" {
			return fmt.Errorf("%s was not deleted: the HBase cluster in %s %s, or use --force", c.path, parent, harm)
		}
	}
	return nil
}

// describeHarm returns why the cluster at parent needs the znodes in targets, and what to do instead. It returns "" if
// it does not need them, or if nothing proves that parent belongs to HBase: other programs have a master znode too.
func (c *call) describeHarm(ctx context.Context, parent znode.Path, targets []znode.Path) (string, error) {
	names, _, err := c.Children(ctx, parent, false)
	if errors.Is(err, proto.NoNode) || errors.Is(err, proto.NoAuth) || err == nil && !marked(names) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	servers, _, err := c.Children(ctx, parent.Child(znodepaths.RegionServers), false)
	hidden := errors.Is(err, proto.NoAuth)
	if err != nil && !hidden && !errors.Is(err, proto.NoNode) {
		return "", err
	}
	const running = "is running (it has %s) and needs that znode; stop it first"
	switch {
	case !slices.ContainsFunc(names, isUniqueToHBase) && !slices.ContainsFunc(servers, isServerName):
		return "", nil
	case slices.Contains(names, "master"):
		return fmt.Sprintf(running, "a master"), nil
	case len(servers) > 0, hidden: // if the list is not readable, assume that servers are alive
		return fmt.Sprintf(running, "region servers"), nil
	}
	for _, p := range targets {
		if below, ok := strings.CutPrefix(string(p), string(parent)+"/"); ok && isIrreplaceable(below) {
			return fmt.Sprintf("keeps its replication peers and queues nowhere else, such as %s; use remove_peer in "+
				"HBase's shell", p), nil
		}
	}
	return "", nil
}

func isUniqueToHBase(name string) bool { return slices.Contains(znodepaths.DeepMarks(), name) }

func isServerName(name string) bool {
	_, err := payload.ParseServerName(name)
	return err == nil
}

// isIrreplaceable reports whether a path below a cluster's parent matches irreplaceable, or is below such a znode.
func isIrreplaceable(below string) bool {
	for ; below != "."; below = path.Dir(below) {
		for _, pattern := range irreplaceable {
			if matches, _ := path.Match(pattern, below); matches { // the patterns are valid
				return true
			}
		}
	}
	return false
}
