package conn

import (
	"encoding/json"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file answers getData for hquorum's virtual paths, which are not znodes. They let a client ask for departures,
// for the addresses from which HBase's servers connect, and whether the owner of an ephemeral znode is connected.

// Inquiry is a client's request for departures: a getData of a proto.DeparturesPath.
type Inquiry struct {
	Cursor uint64
	Root   znode.Path
	// MayRead reports whether the client may read a znode that has this ACL.
	MayRead func([]znode.ACL) bool

	xid proto.Xid
}

// beginInquiry reports whether p is a proto.DeparturesPath whose root the client may read. If so, it stores the
// request, and the reader must call answerInquiry next.
func (c *Conn) beginInquiry(v *replica.View, h proto.RequestHeader, p znode.Path) bool {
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

// answerInquiry answers the stored request. It builds the answer outside the replica's lock, so that a long one delays
// no change.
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

// answerOrigins answers a getData of proto.OriginsPath, for the servers whose znodes the client may read.
func (c *Conn) answerOrigins(v *replica.View, h proto.RequestHeader) {
	origins := proto.Origins{}
	for e, arrival := range v.Arrivals() {
		if n := v.Node(e.Path); n != nil && c.allow(n.ACL, znode.Read) {
			origins[e.Session] = arrival.Address
		}
	}
	data, _ := json.Marshal(origins) // plain data
	c.reply(h.Xid, v.Zxid(), proto.OK, proto.GetDataResponse{Data: data}.Append)
}

// answerOwner answers a getData below proto.OwnerPrefix for the znode at p, to a client that may read that znode.
func (c *Conn) answerOwner(v *replica.View, h proto.RequestHeader, p znode.Path) {
	n, code := c.readable(v, p, znode.Read)
	if n == nil {
		c.deny(v, h, code)
		return
	}
	state := proto.OwnerAbsent
	if _, connected := c.ownerState(v, p, n); connected {
		state = proto.OwnerConnected
	}
	c.reply(h.Xid, v.Zxid(), proto.OK, proto.GetDataResponse{Data: []byte(state), Stat: n.Stat()}.Append)
}
