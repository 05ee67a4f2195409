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
	"github.com/hquorum/hquorum/shim/znode"
)

// irreplaceable matches the znodes that even a stopped HBase needs: its peers, and their queues of WALs and of files.
var irreplaceable = []string{"replication/peers/*", "replication/rs/*/*", "replication/hfile-refs/*/*"}

// spareHBase refuses a deletion that would harm an HBase cluster, unless the command has --force. doomed are the znodes
// to delete, beginning with the command's own, and names has their children.
func (c *call) spareHBase(ctx context.Context, doomed []znode.Path, names map[znode.Path][]string) error {
	if c.has("force") {
		return nil
	}
	var parents []znode.Path
	for p := c.path; p != znode.Root; p = p.Parent() {
		parents = append(parents, p)
	}
	for _, p := range doomed[1:] {
		if marked(names[p]) {
			parents = append(parents, p)
		}
	}
	for _, parent := range parents {
		harm, err := c.harm(ctx, parent, doomed)
		if err != nil {
			return err
		}
		if harm != "" {
			return fmt.Errorf("%s was not deleted: the HBase cluster in %s %s, or use --force", c.path, parent, harm)
		}
	}
	return nil
}

// harm says why the cluster at parent needs the doomed znodes, and what to do instead. It returns "" if it does not,
// or if nothing proves that parent is HBase's: other programs have a master, too.
func (c *call) harm(ctx context.Context, parent znode.Path, doomed []znode.Path) (string, error) {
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
	case !slices.ContainsFunc(names, isHBasesAlone) && !slices.ContainsFunc(servers, isServerName):
		return "", nil
	case slices.Contains(names, "master"):
		return fmt.Sprintf(running, "a master"), nil
	case len(servers) > 0, hidden: // what may not be read may live
		return fmt.Sprintf(running, "region servers"), nil
	}
	for _, p := range doomed {
		if below, ok := strings.CutPrefix(string(p), string(parent)+"/"); ok && isIrreplaceable(below) {
			return fmt.Sprintf("keeps its replication peers and queues nowhere else, such as %s; use remove_peer in "+
				"HBase's shell", p), nil
		}
	}
	return "", nil
}

func isHBasesAlone(name string) bool { return slices.Contains(znodepaths.DeepMarks(), name) }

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
