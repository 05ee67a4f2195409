package conn

import (
	"testing"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// A read of what is not there costs nothing more unless it is sought.
func TestMissingAllocatesNothing(t *testing.T) {
	c := toNobody(t)
	for name, sought := range map[string]func(znode.Path) bool{"unset": nil, "no": func(znode.Path) bool { return false }} {
		c.o.CountsAsMissing = sought
		if n := testing.AllocsPerRun(100, func() { c.missing("/hbase/table/t", proto.NoNode) }); n != 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
	c.o.CountsAsMissing = func(znode.Path) bool { return true }
	c.missing("/hbase/hbaseid", proto.NoAuth)
	if m := c.hub.Traffic().Misses; len(m) != 0 {
		t.Errorf("counted what is there: %+v", m)
	}
}
