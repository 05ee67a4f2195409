package conn

import (
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// tellOwner answers a getData below proto.OwnerPrefix for the znode at p, to a client that may read that znode.
func (c *Conn) tellOwner(v *replica.View, h proto.RequestHeader, p znode.Path) {
	n, code := c.readable(v, p, znode.Read)
	if n == nil {
		c.deny(v, h, code)
		return
	}
	state := proto.OwnerAbsent
	if _, connected := c.owner(v, p, n); connected {
		state = proto.OwnerConnected
	}
	c.reply(h.Xid, v.Zxid(), proto.OK, proto.GetDataResponse{Data: []byte(state), Stat: n.Stat()}.Append)
}
