package zkcli

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// stat is a Stat as Options.Format shows it.
type stat struct {
	Czxid          znode.Zxid `json:"czxid"`
	Ctime          time.Time  `json:"ctime"`
	Mzxid          znode.Zxid `json:"mzxid"`
	Mtime          time.Time  `json:"mtime"`
	Pzxid          znode.Zxid `json:"pzxid"`
	Cversion       int32      `json:"cversion"`
	Version        int32      `json:"version"`
	Aversion       int32      `json:"aversion"`
	EphemeralOwner string     `json:"ephemeralOwner"`
	DataLength     int32      `json:"dataLength"`
	NumChildren    int32      `json:"numChildren"`
}

func shown(s znode.Stat) *stat {
	return &stat{
		s.Czxid, time.UnixMilli(s.Ctime).UTC(), s.Mzxid, time.UnixMilli(s.Mtime).UTC(), s.Pzxid, s.Cversion, s.Version, s.Aversion,
		fmt.Sprintf("0x%x", uint64(s.EphemeralOwner)), s.DataLength, s.NumChildren,
	}
}

// stat prints a Stat as zkCli does (StatPrinter).
func (c *call) stat(s znode.Stat) {
	date := func(ms int64) string { return time.UnixMilli(ms).Format("Mon Jan 02 15:04:05 MST 2006") } // Date.toString
	c.print("cZxid = 0x%x", uint64(s.Czxid))
	c.print("ctime = %s", date(s.Ctime))
	c.print("mZxid = 0x%x", uint64(s.Mzxid))
	c.print("mtime = %s", date(s.Mtime))
	c.print("pZxid = 0x%x", uint64(s.Pzxid))
	c.print("cversion = %d", s.Cversion)
	c.print("dataVersion = %d", s.Version)
	c.print("aclVersion = %d", s.Aversion)
	c.print("ephemeralOwner = 0x%x", uint64(s.EphemeralOwner))
	c.print("dataLength = %d", s.DataLength)
	c.print("numChildren = %d", s.NumChildren)
}

func showStat(ctx context.Context, c *call) error {
	s, err := c.Exists(ctx, c.path, c.watched())
	if err != nil {
		return err
	}
	return c.printResult(of(c.path, &s), func() { c.stat(s) })
}

// about is what a command says of one znode.
type about struct {
	Path znode.Path `json:"path"`
	Stat *stat      `json:"stat,omitempty"`
}

func of(p znode.Path, s *znode.Stat) about {
	if s == nil {
		return about{Path: p}
	}
	return about{p, shown(*s)}
}

// watched says whether the path is to be watched: -w, or as older ZooKeepers had it a word
// behind the path.
func (c *call) watched() bool {
	watch := c.has("watch")
	if len(c.args) > 1 {
		c.logf("'%s path [watch]' has been deprecated. Please use '%s [-w] path' instead.", c.verb.name, c.verb.name)
		watch = true
	}
	if watch {
		c.warnSessionEnds("the watch ends")
	}
	return watch
}
