package znodepaths

import (
	"strings"

	"github.com/hquorum/hquorum/internal/zk/apps"
	"github.com/hquorum/hquorum/shim/znode"
)

// Filter selects the znodes whose creator and departure are recorded: those of HBase's servers under the given parents
// (under any znode if parents is nil), and those of other programs' servers. All servers of a quorum must use the same
// filter.
func Filter(parents []string) func(znode.Path) bool {
	return func(p znode.Path) bool { return IsServerZnode(string(p), parents) || apps.Server(string(p)) }
}

// Below splits a path into the parent znode of a cluster and the rest, without the slash between them. ok is false if
// the path is not below a parent.
//
// The parents are roots. If roots is empty, the parent is the path's top-level znode, except /zookeeper. It is a deeper
// znode if the path ends like the znode of a server, of the cluster's ID or of hbase:meta.
func Below(path string, roots []string) (parent, rel string, ok bool) {
	if len(roots) == 0 {
		return belowAny(path)
	}
	for _, r := range roots {
		if path != r && Within(path, r) {
			return r, strings.TrimPrefix(path[len(r):], "/"), true
		}
	}
	return "", "", false
}

func belowAny(path string) (parent, rel string, ok bool) {
	top, rel, ok := belowTop(path)
	if !ok {
		return "", "", false
	}
	dir, name := split(path)
	switch above, list := split(dir); {
	case list == RegionServers, list == "backup-masters", list == "tokenauth" && name == "keymaster":
		parent = above
	case name == "master", name == "hbaseid", strings.HasPrefix(name, "meta-region-server"):
		parent = dir
	}
	if len(parent) <= len(top) {
		return top, rel, true
	}
	return parent, path[len(parent)+1:], true
}

// split cuts a path at its last slash, which must exist.
func split(path string) (dir, name string) {
	slash := strings.LastIndexByte(path, '/')
	return path[:slash], path[slash+1:]
}

func belowTop(path string) (parent, rel string, ok bool) {
	if len(path) < 2 || path[0] != '/' {
		return "", "", false
	}
	slash := strings.IndexByte(path[1:], '/') + 1
	if slash < 2 || path[1:slash] == Reserved || slash+1 == len(path) {
		return "", "", false
	}
	return path[:slash], path[slash+1:], true
}

// IsServerZnode reports whether path is the ephemeral znode of an HBase server: a master, a backup master, a region
// server, or the server that rolls the token keys. The path must be below one of roots or, if roots is empty, below any
// znode but /. Noted does not allocate.
func IsServerZnode(path string, roots []string) bool {
	_, rel, ok := Below(path, roots)
	if !ok {
		return false
	}
	switch rel {
	case "master", "tokenauth/keymaster":
		return true
	}
	dir, name, ok := strings.Cut(rel, "/")
	return ok && (dir == "rs" || dir == "backup-masters") && name != "" && !strings.Contains(name, "/")
}

// IsClientLookup reports whether path is one of the znodes that HBase's clients read to find a cluster: hbaseid,
// meta-region-server or master. They count below one of roots, and also below any top-level znode, because a client
// that does not find them may be using the wrong parent. The first two count at any depth. Sought does not allocate.
func IsClientLookup(path string, roots []string) bool {
	if len(roots) > 0 {
		if _, rel, ok := Below(path, roots); ok && isLookupZnode(rel) {
			return true
		}
	}
	parent, rel, ok := belowAny(path)
	return ok && isLookupZnode(rel) && (rel != "master" || strings.LastIndexByte(parent, '/') == 0)
}

func isLookupZnode(rel string) bool {
	switch rel {
	case "hbaseid", "meta-region-server", "master":
		return true
	}
	return false
}
