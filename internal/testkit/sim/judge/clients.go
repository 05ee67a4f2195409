package judge

import (
	"cmp"
	"slices"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// This file pairs the clients' requests with their replies, and has the checks that need only the clients' logs.

// pair matches each request with its reply. Replies come in the order of the requests.
func (j *court) pair() {
	for _, conn := range j.h.Conns {
		j.pairConn(conn)
	}
	slices.SortFunc(j.calls, func(a, b *call) int { return cmp.Compare(a.sent.Seq, b.sent.Seq) })
	for _, c := range j.calls {
		switch {
		case c.done():
			j.acked[c.zxid()] = append(j.acked[c.zxid()], c)
		case c.write() && !c.answered():
			j.pending[c.conn.Session] = append(j.pending[c.conn.Session], c)
		}
	}
}

// loaded reports whether a server reloaded the whole store between a request and its reply. The
// reply may then show the znode as it was after the reload.
func (j *court) loaded(c *call) bool {
	return slices.ContainsFunc(j.h.Loads, func(l Load) bool { return l.Seq > c.sent.Seq && l.Seq < c.reply.Seq })
}

func (j *court) pairConn(conn *Conn) {
	var waiting []*call
	var before *call
	for i := range conn.Log {
		e := &conn.Log[i]
		switch e.Kind {
		case Sent:
			c := &call{conn: conn, sent: e, op: e.Op, after: before}
			before = c
			j.calls = append(j.calls, c)
			waiting = append(waiting, c)
		case Got:
			if e.Frame.Xid == wire.XidEvent {
				continue
			}
			at := Violation{Property: "P4", Seq: e.Seq, Conn: conn}
			if len(waiting) == 0 {
				j.find(at, "a reply with xid %d to no request", e.Frame.Xid)
				return
			}
			c := waiting[0]
			waiting = waiting[1:]
			if e.Frame.Xid != c.sent.Xid {
				j.find(at, "a reply with xid %d, but %d (%v) comes first", e.Frame.Xid, c.sent.Xid, c.op.Code)
				return
			}
			c.reply = e
			if e.Frame.Err != wire.OK {
				continue
			}
			var err error
			if c.got, err = wire.DecodeReply(c.op.Code, e.Frame.Body); err != nil || len(c.got.Rest) > 0 {
				j.find(at, "a reply to %v that cannot be read", c.op.Code)
			}
		case Asked, Welcomed, Ended:
		}
	}
}

// CheckClients returns the violations that the clients' logs alone show. It needs no History.Changes, so it can check
// any server.
func CheckClients(h *History) []Violation {
	j := paired(h)
	j.zxids()
	j.dataWatches()
	j.revivals()
	return j.violations
}

// Answered yields each request that has succeeded, in the order of sending.
func Answered(h *History, yield func(op wire.Op, reply wire.Reply, received *Entry)) {
	for _, c := range paired(h).calls {
		if c.ok() && succeeded(c.op, answer{reply: c.got}) {
			yield(c.op, c.got, c.reply)
		}
	}
}

// dataWatches finds a client that reads new data from a znode that it watches, before it has got the event.
func (j *court) dataWatches() {
	reads := map[*Entry]*call{}
	for _, c := range j.calls {
		if c.ok() && c.op.Code == wire.GetData || c.op.Code == wire.RemoveWatches {
			reads[c.reply] = c
		}
	}
	for _, conn := range j.h.Conns {
		watched := map[string]int64{} // the mzxid at which each watch was set
		for i, e := range conn.Log {
			switch c := reads[&conn.Log[i]]; {
			case e.Kind == Got && e.Frame.Xid == wire.XidEvent:
				event, _ := wire.DecodeEvent(e.Frame.Body) // an unreadable event counts as missing
				delete(watched, event.Path)
			case c == nil:
			case c.got.Stat == nil:
				delete(watched, c.op.Path)
			case watched[c.op.Path] != 0 && watched[c.op.Path] != c.got.Stat.Mzxid:
				j.find(blame("P11", c), "a reply shows new data of %s before its watch has fired", c.op.Path)
			case c.op.Watch:
				watched[c.op.Path] = c.got.Stat.Mzxid
			}
		}
	}
}
