package conn

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// Reads that take long, of a znode with a long ACL or with many below it, do not keep
// changes out of the replica until all that came at once are answered.
func TestViewsAreShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := toNobody(t)
		c.o.CountsAsMissing = func(znode.Path) bool {
			time.Sleep(viewTime)
			return false
		}
		for range 100 {
			c.in.buf = append(c.in.buf, conntest.Request(1, proto.OpExists, proto.ExistsRequest{Path: "/a"}.Append)...)
		}
		c.in.limit = 100
		c.frame, _, _ = c.in.next()
		replica.New(zerolog.Nop(), replica.Hooks{}).View(c.reads)
		if n := c.out.sent(); n != 8 {
			t.Errorf("%d answers from one view", n)
		}
	})
}
