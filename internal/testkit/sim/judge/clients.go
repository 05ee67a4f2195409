package judge

import "github.com/hquorum/hquorum/internal/testkit/wire"

// CheckClients returns what the clients' logs alone show to be broken. It needs no Changes, so it can judge any server.
func CheckClients(h *History) []Violation {
	j := paired(h)
	j.zxids()
	j.dataWatches()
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
