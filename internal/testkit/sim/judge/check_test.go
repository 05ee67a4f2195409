package judge

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

func create(p string) wire.Op {
	return wire.Op{Code: wire.Create, Path: p, Data: []byte(p), ACL: open}
}

func createMode(p string, mode int32) wire.Op {
	op := create(p)
	op.Flags = mode
	return op
}

func set(p, data string) wire.Op {
	return wire.Op{Code: wire.SetData, Path: p, Data: []byte(data), Version: -1}
}

func remove(p string) wire.Op { return wire.Op{Code: wire.Delete, Path: p, Version: -1} }

func get(p string, watch bool) wire.Op {
	return wire.Op{Code: wire.GetData, Path: p, Watch: watch}
}

var (
	closing = wire.Op{Code: wire.CloseSession}
	syncing = wire.Op{Code: wire.Sync, Path: "/"}
	pinging = wire.Op{Code: wire.Ping}
)

// whole is a story in which everything happens that is judged.
func whole() (*story, *Conn, *Conn) {
	s := newStory()
	a, b := s.connect(1), s.connect(2)
	s.do(a, create("/x"))
	s.do(b, get("/x", true))
	s.do(a, wire.Op{Code: wire.AddWatch, Path: "/", Mode: 1})
	s.do(a, set("/x", "1"))
	s.do(b, wire.Op{Code: wire.Exists, Path: "/e", Watch: true})
	s.do(a, createMode("/x/s-", 2))
	s.do(a, createMode("/x/s-", 2))
	s.do(a, createMode("/e", 1))
	s.do(b, wire.Op{Code: wire.Multi, Ops: []wire.Op{set("/x", "2"), create("/y"), {Code: wire.Check, Path: "/x", Version: 2}}})
	s.do(b, wire.Op{Code: wire.Multi, Ops: []wire.Op{set("/x", "3"), create("/y")}})
	s.do(b, wire.Op{Code: wire.GetChildren, Path: "/", Watch: true})
	s.do(b, remove("/none"))
	s.do(b, syncing)
	s.do(b, get("/x", false))
	s.do(a, closing)
	a.Open = false
	s.do(b, pinging)
	return s, a, b
}

func TestGoodStory(t *testing.T) {
	s, _, b := whole()
	if n := len(entries(b, isEvent)); n != 3 {
		t.Errorf("the second client was told %d times", n)
	}
	for _, v := range Check(&s.h) {
		t.Errorf("%s: %s", v.Property, v.Text)
	}
}

// TestUnansweredCheck tests that a multi that only checks is not confused with a server's reclaim of the session.
// Neither changes a znode, but only the multi can overtake an earlier write.
func TestUnansweredCheck(t *testing.T) {
	logging := func(steps ...step) *story {
		s := newStory()
		a := s.connect(1)
		s.send(a, create("/never"))
		s.send(a, wire.Op{Code: wire.Multi, Ops: []wire.Op{{Code: wire.Check, Path: "/", Version: -1}}})
		s.log(txn{session: 1, steps: steps})
		return s
	}
	logging(step{kind: sessionSet, owner: 1, timeout: 5000, epoch: 1}).mustBeGood(t)
	found := Check(&logging().h)
	if len(found) != 1 || found[0].Property != "P4" {
		t.Errorf("the multi overtook a write, and the judge found %v; want P4", found)
	}
}

// TestDeafServers: a session may end later by as long as servers did not hear each
// other.
func TestDeafServers(t *testing.T) {
	for _, c := range []struct {
		deaf time.Duration
		from time.Duration
		want int
	}{{time.Second, 5 * time.Second, 1}, {2 * time.Second, 5 * time.Second, 0}, {2 * time.Second, 7 * time.Second, 1}} {
		s := newStory()
		s.do(s.connect(1), pinging)
		s.h.Trouble = []Span{{From: c.from, To: c.from + c.deaf, Between: true}}
		s.silence(7500 * time.Millisecond) // the timeout is 5 s, Late 1 s
		s.log(txn{session: 1, steps: []step{{kind: sessionEnded, owner: 1}}})
		if found := Check(&s.h); len(found) != c.want || c.want > 0 && found[0].Property != "P14" {
			t.Errorf("deaf for %v at %v: %v", c.deaf, c.from, found)
		}
	}
}

// TestAlike: which of two like requests without an answer was done says nothing of those between.
func TestAlike(t *testing.T) {
	s := newStory()
	a, b := s.connect(1), s.connect(2)
	for _, op := range []wire.Op{remove("/y"), createMode("/x/s-", 2), create("/x"), remove("/y")} {
		s.send(a, op)
	}
	done := func(op wire.Op) {
		d := s.draft()
		d.do(actor{session: 1}, op)
		s.commit(d, op, 1)
	}
	done(create("/x"))
	s.do(b, create("/y"))
	done(remove("/y"))
	s.mustBeGood(t)
}

// TestReplaced: who deletes another one's ephemeral znode, makes it anew and deletes that, notes both ends.
func TestReplaced(t *testing.T) {
	s := newStory()
	s.h.Noted = true
	note := func(c *Conn, op wire.Op, notes ...step) {
		s.send(c, op)
		d := s.draft()
		d.do(actor{session: c.Session}, op)
		d.steps = append(d.steps, notes...)
		s.commit(d, op, c.Session)
	}
	note(s.connect(1), createMode("/e", 1), step{kind: arrivalSet, path: "/e", owner: 1})
	note(s.connect(2), wire.Op{Code: wire.Multi, Ops: []wire.Op{remove("/e"), createMode("/e", 1), remove("/e")}},
		step{kind: departureSet, path: "/e", owner: 1, cause: causeDeleted},
		step{kind: departureSet, path: "/e", owner: 2, cause: causeWithdrawn})
	s.mustBeGood(t)
}

// TestPlanted shows that each kind of violation is found, and called what it is.
func TestPlanted(t *testing.T) {
	reply := func(c *Conn, n int) *Entry { return &c.Log[entries(c, isReply)[n]] }
	event := func(c *Conn, n int) *Entry { return &c.Log[entries(c, isEvent)[n]] }
	for name, c := range map[string]struct {
		want string
		make func() *story
	}{
		"an acknowledged write is lost": {"P1", func() *story {
			s := newStory()
			s.do(s.connect(1), create("/x"))
			s.h.Changes = s.h.Changes[:2]
			return s
		}},
		"a refused write was done": {"P1", func() *story {
			s, a, _ := whole()
			reply(a, 2).Frame.Err, reply(a, 2).Frame.Body = wire.BadVersion, nil
			return s
		}},
		"somebody writes": {"P1", func() *story {
			s, _, _ := whole()
			s.log(txn{session: 2, steps: []step{{kind: deleted, path: "/x/s-0000000000"}}})
			return s
		}},
		"a write is stored wrongly": {"P1", func() *story {
			s, _, _ := whole()
			e := &s.h.Changes[4].Events[0]
			e.Value = bytes.Replace(e.Value, []byte{2, '1'}, []byte{2, '7'}, 1)
			return s
		}},
		"an unanswered write is done twice": {"P1", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, create("/x"))
			s.send(a, createMode("/x/s-", 2))
			for range 2 {
				d := s.draft()
				d.do(actor{session: 1}, createMode("/x/s-", 2))
				s.commit(d, create(""), 1)
			}
			return s
		}},
		"a write takes effect before it was asked for": {"P2", func() *story {
			s := newStory()
			a, b := s.connect(1), s.connect(2)
			s.do(a, create("/x"))
			s.do(b, create("/y"))
			x, y := &a.Log[2], &b.Log[len(b.Log)-2] // the requests
			y.Seq, x.Seq = x.Seq, b.Log[len(b.Log)-1].Seq+1
			a.Log[3].Seq = x.Seq + 1
			return s
		}},
		"an error that was never true": {"P2", func() *story {
			s, _, b := whole()
			n := entries(b, func(e Entry) bool { return e.Kind == Sent && e.Op.Path == "/none" })[0]
			b.Log[n].Op.Path = "/x/s-0000000000"
			return s
		}},
		"replies change places": {"P4", func() *story {
			s, a, _ := whole()
			x, y := reply(a, 0), reply(a, 1)
			x.Frame, y.Frame = y.Frame, x.Frame
			return s
		}},
		"a reply to nothing": {"P4", func() *story {
			s, _, b := whole()
			s.add(b, Entry{Kind: Got, Frame: wire.Frame{Xid: 99}})
			return s
		}},
		"a write overtakes one before it": {"P4", func() *story {
			s := newStory()
			a := s.connect(1)
			s.send(a, create("/never"))
			s.send(a, create("/x"))
			d := s.draft()
			d.do(actor{session: 1}, create("/x"))
			s.commit(d, create("/x"), 1)
			return s
		}},
		"a zxid falls": {"P5", func() *story {
			s, _, b := whole()
			reply(b, 8).Frame.Zxid = 4
			return s
		}},
		"a zxid falls on another connection": {"P5", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, create("/x"))
			b := s.connect(1)
			s.do(b, pinging)
			b.Log[len(b.Log)-1].Frame.Zxid = 2
			return s
		}},
		"a read of another state": {"P6", func() *story {
			s, _, b := whole()
			body := slices.Clone(reply(b, 7).Frame.Body)
			body[4] = '7'
			reply(b, 7).Frame.Body = body
			return s
		}},
		"a Stat is wrong": {"P6", func() *story {
			s, a, _ := whole()
			body := slices.Clone(reply(a, 2).Frame.Body)
			body[35]++ // the version
			reply(a, 2).Frame.Body = body
			return s
		}},
		"sync does not catch up": {"P7", func() *story {
			s, _, b := whole()
			reply(b, 6).Frame.Zxid = 5
			return s
		}},
		"half a multi": {"P9", func() *story {
			s, _, _ := whole()
			c := &s.h.Changes[len(s.h.Changes)-2].Events[0]
			r := reader{rest: c.Value}
			l := r.log()
			l.txns[0].steps = l.txns[0].steps[:1]
			s.zxid = l.before
			*c = s.record(l.txns...)
			return s
		}},
		"a failed multi is said to have succeeded": {"P1", func() *story {
			s, _, b := whole()
			reply(b, 3).Frame.Body = reply(b, 2).Frame.Body
			return s
		}},
		"an event is missed": {"P11", func() *story {
			s, _, b := whole()
			n := entries(b, isEvent)[0]
			b.Log = slices.Delete(b.Log, n, n+1)
			return s
		}},
		"an event is missed at the end": {"P10", func() *story {
			s, _, b := whole()
			s.do(b, get("/x", true))
			c := s.connect(3)
			s.do(c, set("/x", "9"))
			b.Log = b.Log[:len(b.Log)-1]
			s.add(b, Entry{Kind: Got, Frame: event(c2(s), 0).Frame})
			return s
		}},
		"an event comes twice": {"P10", func() *story {
			s, _, b := whole()
			s.add(b, *event(b, 0))
			return s
		}},
		"an event of what is not watched": {"P10", func() *story {
			s, _, b := whole()
			s.tell(b, Event{Zxid: s.zxid, Type: wire.EventDeleted, Path: "/never"})
			return s
		}},
		"an event behind the reply that shows it": {"P11", func() *story {
			s, a, _ := whole()
			n := entries(a, isEvent)[0]
			a.Log[n].Frame, a.Log[n+1].Frame = a.Log[n+1].Frame, a.Log[n].Frame
			return s
		}},
		"setWatches forgets something": {"P12", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, create("/x"))
			b := s.connect(2)
			s.do(b, wire.Op{Code: wire.SetWatches, Zxid: 2, Lists: [5][]string{{"/x"}, {}, {}}})
			n := entries(b, isEvent)[0]
			b.Log = slices.Delete(b.Log, n, n+1)
			return s
		}},
		"setWatches makes something up": {"P12", func() *story {
			s := newStory()
			b := s.connect(2)
			s.tell(b, Event{Zxid: noZxid, Type: wire.EventDeleted, Path: "/x"})
			s.do(b, wire.Op{Code: wire.SetWatches, Zxid: 2, Lists: [5][]string{{}, {}, {}}})
			return s
		}},
		"setWatches tells of what the client may not read": {"P12", func() *story {
			s := newStory()
			hidden := create("/x")
			hidden.ACL = []wire.ACL{{Perms: wire.PermWrite, Scheme: "world", ID: "anyone"}}
			s.do(s.connect(1), hidden)
			b := s.connect(2)
			s.tell(b, Event{Zxid: noZxid, Type: wire.EventDataChanged, Path: "/x"})
			s.do(b, wire.Op{Code: wire.SetWatches, Zxid: 1, Lists: [5][]string{{"/x"}, {}, {}}})
			return s
		}},
		"nobody says who has made an ephemeral": {"P16", func() *story {
			s := newStory()
			s.h.Noted = true
			s.do(s.connect(1), createMode("/e", 1))
			return s
		}},
		"an ephemeral outlives its session": {"P13", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, createMode("/e", 1))
			s.silence(6 * time.Second)
			s.log(txn{session: 1, steps: []step{{kind: sessionEnded, owner: 1}}})
			return s
		}},
		"a session comes back": {"P13", func() *story {
			s := newStory()
			s.do(s.connect(1), closing)
			s.session(1)
			return s
		}},
		"a session ends early": {"P14", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, pinging)
			s.silence(4 * time.Second)
			s.do(a, pinging)
			s.silence(4 * time.Second)
			s.log(txn{session: 1, steps: []step{{kind: sessionEnded, owner: 1}}})
			return s
		}},
		"a session lives on": {"P14", func() *story {
			s := newStory()
			s.do(s.connect(1), pinging)
			b := s.connect(2)
			for range 8 {
				s.silence(time.Second)
				s.do(b, pinging)
			}
			return s
		}},
		"a session is said to have expired": {"P14", func() *story {
			s, _, b := whole()
			reply(b, 5).Frame.Err = wire.SessionExpired
			return s
		}},
		"a sequence number is given twice": {"P1", func() *story {
			s := newStory()
			a := s.connect(1)
			s.do(a, createMode("/s-", 2))
			d := s.draft()
			d.do(actor{session: 1}, createMode("/s-", 2))
			d.steps[0].path = "/s-0000000000"
			s.commit(d, create(""), 1)
			return s
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.make()
			found := Check(&s.h)
			if len(found) == 0 {
				t.Fatal("not found")
			}
			for _, v := range found {
				if v.Property == c.want {
					return
				}
			}
			t.Errorf("it is called %s: %s", found[0].Property, found[0].Text)
		})
	}
}

// c2 is the connection of the second client.
func c2(s *story) *Conn { return s.h.Conns[1] }
