package judge

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// story makes up the History of a server that is right, one request after the
// other, for tests to break.
type story struct {
	h        History
	tree     *tree
	seq      Seq
	rev      int64
	zxid     int64 // the last one
	watchers map[*Conn]*watcher
	epochs   map[int64]int64
	xid      int32
}

const tick = 10 * time.Millisecond

func newStory() *story {
	s := &story{tree: newTree(), watchers: map[*Conn]*watcher{}, epochs: map[int64]int64{}, rev: 1}
	s.h.Late = time.Second
	page := []byte{logFormat, 0, 0, 0}
	for _, p := range []string{"/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"} {
		n := &node{data: []byte{}, acl: open}
		if p == "/zookeeper/config" {
			n.acl, n.aversion = []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}, -1
		}
		s.tree.put(p, 0, n)
		page = appendNode(page, p, n)
	}
	s.write(KV{Key: "p/0000000000000001", Value: page}, s.record(txn{}))
	return s
}

func (s *story) stamp() (Seq, time.Duration, int64) {
	s.seq++
	at := time.Duration(s.seq) * tick
	return s.seq, at, 1_000_000 + at.Milliseconds()
}

// write adds a revision.
func (s *story) write(kvs ...KV) *Change {
	s.rev++
	seq, at, now := s.stamp()
	s.h.Changes = append(s.h.Changes, Change{Seq: seq, At: at, Time: now, Revision: s.rev, Events: kvs})
	return &s.h.Changes[len(s.h.Changes)-1]
}

func (s *story) add(c *Conn, e Entry) {
	e.Seq, e.At, e.Time = s.stamp()
	c.Log = append(c.Log, e)
}

// connect opens or moves a session.
func (s *story) connect(session int64) *Conn {
	c := &Conn{Client: fmt.Sprintf("c%d", session), Server: "s.1", Session: session, Timeout: 5 * time.Second, Open: true}
	s.h.Conns = append(s.h.Conns, c)
	s.add(c, Entry{Kind: Asked})
	s.session(session)
	s.add(c, Entry{Kind: Welcomed, Session: session})
	s.watchers[c] = newWatcher(actor{session, ""})
	return c
}

func (s *story) session(id int64) {
	s.log(txn{steps: []step{{kind: sessionSet, owner: id, timeout: 5000, epoch: s.epochs[id]}}})
	s.epochs[id]++
}

// log adds a record.
func (s *story) log(txns ...txn) { s.write(s.record(txns...)) }

// record is the next one of the log.
func (s *story) record(txns ...txn) KV {
	before := s.zxid
	s.zxid += int64(len(txns))
	b := binary.AppendUvarint([]byte{logFormat}, uint64(s.zxid))
	b = append(b, 1, 1, 0, 0) // the writer
	b = binary.AppendUvarint(b, uint64(before))
	b = binary.AppendUvarint(b, uint64(len(txns)))
	session, now := int64(0), int64(0)
	for _, t := range txns {
		flags := byte(0)
		if t.session != session {
			flags = 1
		}
		b = binary.AppendVarint(append(b, flags), t.time-now)
		if flags != 0 {
			b = binary.AppendVarint(b, t.session)
		}
		session, now = t.session, t.time
		b = binary.AppendUvarint(b, uint64(len(t.steps)))
		for _, x := range t.steps {
			b = appendStep(b, x)
		}
	}
	return KV{Key: fmt.Sprintf("l/%016x", s.zxid), Value: b}
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendStep(b []byte, s step) []byte {
	path := func() { b = appendText(append(b, 0), s.path) }
	data := func() {
		if s.data == nil {
			b = append(b, 0)
			return
		}
		b = append(binary.AppendUvarint(b, uint64(len(s.data)+1)), s.data...)
	}
	b = append(b, byte(s.kind))
	switch s.kind {
	case created:
		path()
		b = appendACL(binary.AppendVarint(b, s.owner), s.acl)
		data()
	case deleted:
		path()
	case dataSet:
		path()
		data()
	case aclSet:
		path()
		b = appendACL(b, s.acl)
	case sessionSet:
		value := binary.AppendVarint(binary.AppendVarint([]byte{valueFormat}, s.timeout), s.epoch)
		b = appendText(append(binary.AppendVarint(b, s.owner), 0), string(value)+"0123456789abcdefs")
	case sessionEnded:
		b = binary.AppendVarint(b, s.owner)
	default:
		b = append(binary.AppendVarint(b, s.owner), 0)
		path()
		b = appendText(b, string([]byte{valueFormat, s.cause}))
	}
	return b
}

func appendACL(b []byte, acl []wire.ACL) []byte {
	if slices.Equal(acl, open) {
		return append(b, 0)
	}
	b = binary.AppendUvarint(append(b, 1), uint64(len(acl)))
	for _, a := range acl {
		b = appendText(appendText(binary.AppendVarint(b, int64(a.Perms)), a.Scheme), a.ID)
	}
	return b
}

// send is a request without an answer.
func (s *story) send(c *Conn, op wire.Op) {
	s.xid++
	s.add(c, Entry{Kind: Sent, Xid: s.xid, Op: op})
}

// do is a request, what it changes, what others are told of it, and the answer.
func (s *story) do(c *Conn, op wire.Op) {
	s.send(c, op)
	xid := s.xid
	zxid := s.zxid
	if isWrite(op.Code) {
		zxid++
	}
	d := s.draft()
	x := d.do(actor{c.Session, ""}, op)
	if isWrite(op.Code) && succeeded(op, x) {
		s.commit(d, op, c.Session)
	} else {
		zxid = s.zxid
	}
	if op.Code == wire.AddWatch || op.Code == wire.Ping {
		x.err = wire.OK
	}
	call := &call{conn: c, op: op, reply: &Entry{Frame: wire.Frame{Zxid: zxid, Err: x.err}}}
	body := encodeReply(op.Code, x)
	if op.Code == wire.SetWatches {
		for _, e := range s.watchers[c].rearm(op, s.tree.at(zxid)) {
			s.tell(c, e)
		}
		body, call.reply.Frame.Err = nil, wire.OK
	}
	if op.Code == wire.Sync {
		body, call.reply.Frame.Err = appendString(nil, op.Path), wire.OK
	}
	s.watchers[c].answered(call)
	s.add(c, Entry{Kind: Got, Frame: wire.Frame{Xid: xid, Zxid: zxid, Err: call.reply.Frame.Err, Body: body}})
}

// draft is what the next transaction is to be.
func (s *story) draft() *draft {
	d := s.tree.at(s.zxid).draft(s.zxid + 1)
	d.time = 1_000_000
	return d
}

// commit logs what a draft changes and tells those who watch it.
func (s *story) commit(d *draft, op wire.Op, session int64) {
	d.commit()
	steps := d.steps
	if op.Code == wire.CloseSession {
		steps = append(steps, step{kind: sessionEnded, owner: session})
	}
	s.log(txn{session: session, time: d.time, steps: steps})
	s.tellAll(d.events)
}

func (s *story) tellAll(events []Event) {
	for _, c := range s.h.Conns {
		for _, e := range events {
			for _, told := range s.watchers[c].told(e) {
				s.tell(c, told)
			}
		}
	}
}

func (s *story) mustBeGood(t *testing.T) {
	t.Helper()
	for _, v := range Check(&s.h) {
		t.Errorf("%s: %s", v.Property, v.Text)
	}
}

func (s *story) tell(c *Conn, e Event) {
	body := binary.BigEndian.AppendUint32(nil, uint32(e.Type))
	body = appendString(binary.BigEndian.AppendUint32(body, 3), e.Path)
	s.add(c, Entry{Kind: Got, Frame: wire.Frame{Xid: wire.XidEvent, Zxid: e.Zxid, Body: body}})
}

// silence lets time pass.
func (s *story) silence(d time.Duration) { s.seq += Seq(d / tick) }

// entries returns the frames with an xid, and events with XidEvent.
func entries(c *Conn, match func(Entry) bool) []int {
	var out []int
	for i, e := range c.Log {
		if match(e) {
			out = append(out, i)
		}
	}
	return out
}

func isEvent(e Entry) bool { return e.Kind == Got && e.Frame.Xid == wire.XidEvent }
func isReply(e Entry) bool { return e.Kind == Got && e.Frame.Xid != wire.XidEvent }

// appendNode writes what a page holds of a znode.
func appendNode(b []byte, path string, n *node) []byte {
	b = append(appendText(append(b, 1, 0), path), 0, 0)
	flags := byte(1)
	if slices.Equal(n.acl, open) {
		flags |= 2
	}
	value := []byte{valueFormat, flags}
	for _, v := range []int64{n.czxid, n.mzxid, n.ctime, n.mtime, int64(n.version), int64(n.aversion), n.owner} {
		value = binary.AppendVarint(value, v)
	}
	if flags&2 == 0 {
		value = append(value, appendACL(nil, n.acl)[1:]...)
	}
	return appendText(b, string(value)+string(n.data))
}

func appendString(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
}

func encodeReply(code wire.OpCode, x answer) []byte {
	if x.err != wire.OK {
		return nil
	}
	var b []byte
	switch code {
	case wire.Create, wire.Create2, wire.CreateTTL:
		b = appendString(b, x.reply.Path)
	case wire.AddWatch:
		return make([]byte, 4)
	case wire.GetData:
		b = appendString(b, string(x.reply.Data))
	case wire.GetChildren, wire.GetEphemerals:
		b = binary.BigEndian.AppendUint32(b, uint32(len(x.reply.Children)))
		for _, name := range x.reply.Children {
			b = appendString(b, name)
		}
	case wire.Multi:
		for _, r := range x.reply.Results {
			b = append(binary.BigEndian.AppendUint32(b, uint32(r.Code)), 0, 0, 0, 0, 0)
			if r.Code == wire.ErrorResult {
				b = binary.BigEndian.AppendUint32(b, uint32(r.Err))
			} else {
				b = append(b, encodeReply(r.Code, answer{reply: r.Reply})...)
			}
		}
		return append(b, 0xff, 0xff, 0xff, 0xff, 1, 0xff, 0xff, 0xff, 0xff)
	}
	if s := x.reply.Stat; s != nil && code != wire.Create {
		for _, v := range []int64{s.Czxid, s.Mzxid, s.Ctime, s.Mtime} {
			b = binary.BigEndian.AppendUint64(b, uint64(v))
		}
		for _, v := range []int32{s.Version, s.Cversion, s.Aversion} {
			b = binary.BigEndian.AppendUint32(b, uint32(v))
		}
		b = binary.BigEndian.AppendUint64(b, uint64(s.EphemeralOwner))
		for _, v := range []int32{s.DataLength, s.NumChildren} {
			b = binary.BigEndian.AppendUint32(b, uint32(v))
		}
		b = binary.BigEndian.AppendUint64(b, uint64(s.Pzxid))
	}
	return b
}
