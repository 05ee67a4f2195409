package conn

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// viewTime is for how long requests are answered from one view of the replica, since a
// view delays its changes.
const viewTime = time.Millisecond

// noZxid is what ZooKeeper sends where it knows none: with events that a
// reconnected client has missed, and with the refusal of an unknown opcode.
const noZxid znode.Zxid = -1

// Requests that are answered with UNIMPLEMENTED.
var (
	errOpcode   = refuse("there is no request of this type", "the client is newer than this server, or does not speak ZooKeeper's protocol")
	errReconfig = refuse("reconfig: clients cannot change the members", "use hquorum member")
)

// errContainer ends the connection, as ZooKeeper does from 3.9.6 on: only the server looks
// for containers that are empty.
var errContainer = refuse("deleteContainer is not for clients", "use delete")

// handle brings a request on its way. An error ends the connection.
func (c *Conn) handle(frame []byte) error {
	h, body := header(frame)
	if body == nil {
		return errMalformed
	}
	c.burst.count(h)
	if h.Type != proto.OpAuth && h.Type != proto.OpSASL && !c.admitted() {
		return c.rejectUnauthenticated(h)
	}
	if h.Type != proto.OpSASL { // as in ZooKeeper: some clients go on with it for ever
		c.touch()
	}
	if c.readOnly.Load() && changes(h.Type) {
		return c.refuseWrite(h)
	}
	switch {
	case isRead(h.Type):
		if err := c.hub.throttle.fits(len(body)); err != nil {
			return err
		}
		if err := c.waitForWrites(); err != nil {
			return err
		}
		switch {
		case c.fresh():
		case h.Type == proto.OpPing:
			return c.pingWhileStale()
		default:
			if err := c.await(c.o.Confirmed, c.oldestAllowed()); err != nil {
				return err
			}
		}
		c.frame = frame
		if c.o.Replica.View(c.reads); c.inquiry != nil {
			c.answerInquiry()
		}
		return nil
	case h.Type == proto.OpDeleteContainer:
		return errContainer
	case isWrite(h.Type):
		return c.submit(h, body)
	}
	switch h.Type {
	case proto.OpAuth:
		return c.addAuth(h, body)
	case proto.OpSync:
		return c.sync(h, body)
	case proto.OpCloseSession:
		return c.closeSession(h)
	case proto.OpSASL:
		return c.sasl(h, body)
	case proto.OpReconfig:
		audit.Reconfig(c.o.Audit, &tree.Request{Session: c.session.ID, Identity: c.identity.Load()})
		c.logRefusal(errReconfig)
		return c.fail(h, proto.Unimplemented)
	}
	if err := c.waitForWrites(); err != nil {
		return err
	}
	c.logRefusal(fmt.Errorf("%w: %d", errOpcode, h.Type))
	c.reply(h.Xid, noZxid, proto.Unimplemented, nil)
	return errDone
}

// header splits a frame; the body is nil if there is no header.
func header(frame []byte) (h proto.RequestHeader, body []byte) {
	cur := jute.NewCursor(frame)
	h.Decode(&cur)
	if cur.Err() != nil {
		return h, nil
	}
	return h, frame[len(frame)-len(cur.Rest()):]
}

func isRead(op proto.OpCode) bool {
	switch op {
	case proto.OpGetData, proto.OpExists, proto.OpGetChildren, proto.OpGetChildren2, proto.OpPing,
		proto.OpGetACL, proto.OpMultiRead, proto.OpSetWatches, proto.OpSetWatches2, proto.OpAddWatch,
		proto.OpCheckWatches, proto.OpRemoveWatches, proto.OpGetEphemerals,
		proto.OpGetAllChildrenNumber, proto.OpWhoAmI:
		return true
	}
	return false
}

// readBurst answers the read in c.frame and those right behind it.
func (c *Conn) readBurst(v *replica.View) {
	h, body := header(c.frame)
	for n, began := 1, time.Now(); ; n++ {
		if c.read(v, h, body); c.inquiry != nil {
			return
		}
		if c.pending >= outBurst || n%8 == 0 && time.Since(began) >= viewTime { // the clock costs, too
			return
		}
		frame, ok, err := c.in.next()
		if err != nil || !ok {
			return // the caller asks again
		}
		h, body = header(frame)
		if body == nil || !isRead(h.Type) {
			c.in.back(frame)
			return
		}
		c.burst.count(h)
	}
}

// read answers one read. The reply is appended while the view is held, so that
// no event of a later change can overtake it.
func (c *Conn) read(v *replica.View, h proto.RequestHeader, body []byte) {
	cur := jute.NewCursor(body)
	switch h.Type {
	case proto.OpPing:
		c.reply(proto.XidPing, v.Zxid(), proto.OK, nil)
	case proto.OpWhoAmI:
		c.whoAmI(v, h)
	case proto.OpGetEphemerals:
		c.getEphemerals(v, h, &cur)
	case proto.OpSetWatches, proto.OpSetWatches2:
		c.setWatches(v, h, &cur)
	case proto.OpMultiRead:
		c.multiRead(v, h, &cur)
	case proto.OpAddWatch:
		c.addWatch(v, h, &cur)
	case proto.OpCheckWatches:
		c.ownWatches(v, h, &cur, c.o.Watches.Contains)
	case proto.OpRemoveWatches:
		c.ownWatches(v, h, &cur, c.o.Watches.Remove)
	case proto.OpGetData, proto.OpExists, proto.OpGetChildren, proto.OpGetChildren2:
		c.readNode(v, h, &cur)
	case proto.OpGetACL:
		c.getACL(v, h, &cur)
	case proto.OpGetAllChildrenNumber:
		c.getAllChildrenNumber(v, h, &cur)
	}
}

// begin starts a reply of the reader's; end finishes it.
func (c *Conn) begin(xid proto.Xid, zxid znode.Zxid, code proto.Code) (dst []byte, mark int) {
	dst, mark = proto.BeginFrame(c.out.lock())
	return proto.ReplyHeader{Xid: xid, Zxid: zxid, Err: code}.Append(dst), mark
}

func (c *Conn) end(dst []byte, mark int) {
	dst = proto.EndFrame(dst, mark)
	c.pending = max(len(dst), 1)
	c.out.unlock(dst)
}

// reply sends a whole reply of the reader's. A nil body means none.
func (c *Conn) reply(xid proto.Xid, zxid znode.Zxid, code proto.Code, body func(dst []byte) []byte) {
	dst, mark := c.begin(xid, zxid, code)
	if body != nil {
		dst = body(dst)
	}
	c.end(dst, mark)
}

// deny answers a read with an error.
func (c *Conn) deny(v *replica.View, h proto.RequestHeader, code proto.Code) {
	c.reply(h.Xid, v.Zxid(), code, nil)
}

// fail answers with an error what is no read, behind what was asked before it.
func (c *Conn) fail(h proto.RequestHeader, code proto.Code) error {
	if err := c.waitForWrites(); err != nil {
		return err
	}
	c.o.Replica.View(func(v *replica.View) { c.deny(v, h, code) })
	return nil
}
