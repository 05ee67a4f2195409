package conn

import (
	"encoding/json"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// Inquiry is a getData of a proto.DeparturesPath.
type Inquiry struct {
	Cursor uint64
	Root   znode.Path
	// MayRead reports whether the client may read a znode that has this ACL.
	MayRead func([]znode.ACL) bool

	xid proto.Xid
}

// inquire reports whether p is a proto.DeparturesPath whose root the client may read. If so, answerInquiry is due.
func (c *Conn) inquire(v *replica.View, h proto.RequestHeader, p znode.Path) bool {
	cursor, root, ok := proto.ParseDeparturesPath(p)
	if !ok || c.o.Departures == nil {
		return false
	}
	if n, _ := c.readable(v, root, znode.Read); n == nil {
		return false
	}
	mayRead := func(acl []znode.ACL) bool { return c.allow(acl, znode.Read) }
	c.inquiry = &Inquiry{Cursor: cursor, Root: clone(root), MayRead: mayRead, xid: h.Xid}
	return true
}

// answerInquiry runs outside the replica's lock, so that a long answer delays no change.
func (c *Conn) answerInquiry() {
	q := *c.inquiry
	c.inquiry = nil
	data := c.o.Departures(q)
	c.o.Replica.View(func(v *replica.View) {
		if data == nil {
			c.reply(q.xid, v.Zxid(), proto.NoNode, nil)
			return
		}
		c.reply(q.xid, v.Zxid(), proto.OK, proto.GetDataResponse{Data: data}.Append)
	})
}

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
