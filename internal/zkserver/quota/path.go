package quota

import (
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// Part is which of a quota's znodes one is.
type Part int

// The parts of a quota.
const (
	None Part = iota
	Limit
	Stats
)

// The names of a quota's znodes.
const (
	limitName = "zookeeper_limits"
	statsName = "zookeeper_stats"
)

// Split returns whose quota the znode at p is a part of; None, and an empty path,
// if it is not part of one.
func Split(p znode.Path) (of znode.Path, part Part) {
	const above = string(znode.Quota) + "/"
	if len(p) <= len(above) || string(p[:len(above)]) != above {
		return "", None
	}
	slash := strings.LastIndexByte(string(p), '/')
	switch p[slash+1:] {
	case limitName:
		part = Limit
	case statsName:
		part = Stats
	}
	if of = p[len(znode.Quota):max(slash, len(znode.Quota))]; part == None || of == "" {
		return "", None
	}
	return of, part
}

// Namespace returns the name that metrics tell a quota of p by: that of the child
// of the root that p is or is below (PathUtils.getTopNamespace).
func Namespace(p znode.Path) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(string(p), "/"), "/")
	return name
}
