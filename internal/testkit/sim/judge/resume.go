package judge

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// This file checks the answers to clients that resume a session: a closed one stays closed, and a living one is found.

// The close of a short session may be answered before it is stored. These are the limits in docs/guarantees.md.
const (
	maxShortAge = time.Second
	closeWindow = 100 * time.Millisecond
)

// closesShort reports whether c has closed a young session that its connection opened, and that never wrote.
func (c *call) closesShort() bool {
	if c.op.Code != wire.CloseSession || !c.ok() || c.conn.Log[0].Session != 0 {
		return false
	}
	for b := c.after; b != nil; b = b.after {
		if b.write() {
			return false
		}
	}
	return c.sent.At-c.conn.Log[1].At < maxShortAge
}

// resumptions yields each connection that asked for an existing session, with its request and the answer.
func (j *court) resumptions(yield func(conn *Conn, asked, answer *Entry)) {
	for _, conn := range j.h.Conns {
		if len(conn.Log) > 1 && conn.Log[0].Session != 0 && conn.Log[1].Kind == Welcomed {
			yield(conn, &conn.Log[0], &conn.Log[1])
		}
	}
}

// revivals finds a session that was resumed after its close had been answered.
func (j *court) revivals() {
	closes := map[int64][]*call{}
	for _, c := range j.calls {
		if c.op.Code == wire.CloseSession && c.ok() {
			closes[c.conn.Session] = append(closes[c.conn.Session], c)
		}
	}
	j.resumptions(func(conn *Conn, asked, answer *Entry) {
		for _, c := range closes[answer.Session] {
			if c.reply.Seq < asked.Seq && (!c.closesShort() || !j.mayBeLost(c, answer)) {
				j.find(Violation{Property: "P13", Seq: answer.Seq, Conn: conn},
					"session %#x is resumed %v after its close was answered", answer.Session, answer.At-c.reply.At)
			}
		}
	})
}

// mayBeLost reports whether the server of a short session had a reason not to store its close before it was resumed:
// there was a fault, or the server may have needed more than closeWindow.
func (j *court) mayBeLost(closed *call, resumed *Entry) bool {
	from, to := closed.sent.At, closed.reply.At+closeWindow
	return !j.h.FastStore && resumed.At-from >= closeWindow ||
		slices.ContainsFunc(j.h.Trouble, func(s Span) bool { return s.From <= to && s.To >= from })
}

// denials finds a client that is told that its session has expired, although the session lives.
func (j *court) denials() {
	j.resumptions(func(conn *Conn, asked, answer *Entry) {
		if l := j.lives[asked.Session]; answer.Session == 0 && (l == nil || l.ended == 0 || l.ended > answer.Seq) {
			j.find(Violation{Property: "P14", Seq: answer.Seq, Conn: conn, Session: asked.Session},
				"session %#x is said to have expired, but the log has not ended it", asked.Session)
		}
	})
}
