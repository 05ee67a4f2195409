package conn

import (
	"encoding/json"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// tellOrigins answers a getData of proto.OriginsPath, for the servers whose znodes the client may read.
func (c *Conn) tellOrigins(v *replica.View, h proto.RequestHeader) {
	origins := proto.Origins{}
	for e, arrival := range v.Arrivals() {
		if n := v.Node(e.Path); n != nil && c.allow(n.ACL, znode.Read) {
			origins[e.Session] = arrival.Address
		}
	}
	data, _ := json.Marshal(origins) // plain data
	c.reply(h.Xid, v.Zxid(), proto.OK, proto.GetDataResponse{Data: data}.Append)
}
