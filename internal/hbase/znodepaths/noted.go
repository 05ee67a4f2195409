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
	return func(p znode.Path) bool { return Noted(string(p), parents) || apps.Server(string(p)) }
}

// Below splits a path into the parent of a cluster and the rest, without the
// slash between them. The parents are roots. Without any, the parent is the child of / above the path, but for
// ZooKeeper's own, or a deeper znode if the path ends like that of a server or of hbase:meta. It is false for a path
// that is not below a parent.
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

// split cuts a path at its last slash. There is one.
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

// Noted reports whether a znode is one whose owner's leaving matters to HBase: a
// master, a backup master, a region server, or the one that rolls the token keys,
// below one of roots or, without any, below any znode but /. It does not allocate.
func Noted(path string, roots []string) bool {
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

// Sought reports whether a znode is one that HBase's clients look for a cluster
// by: hbaseid, meta-region-server or master below one of roots or below any child
// of /, since a client that misses it looks below the wrong parent. The first two count at any depth. It does not
// allocate.
func Sought(path string, roots []string) bool {
	if len(roots) > 0 {
		if _, rel, ok := Below(path, roots); ok && sought(rel) {
			return true
		}
	}
	parent, rel, ok := belowAny(path)
	return ok && sought(rel) && (rel != "master" || strings.LastIndexByte(parent, '/') == 0)
}

func sought(rel string) bool {
	switch rel {
	case "hbaseid", "meta-region-server", "master":
		return true
	}
	return false
}
