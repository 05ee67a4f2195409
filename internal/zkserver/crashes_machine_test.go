package zkserver

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/znode"
)

// datacenter is a trio with an unreachable timeout of 10 s and eight machines, whose paths to each member can be cut.
type datacenter struct {
	*trio
	rs      []*process // at member a
	cuts    sync.Map   // when each route was cut
	reports atomic.Bool
	hung    atomic.Bool // the master does not answer
}

type route struct{ member, address string }

// probed is a connection whose keep-alive probes are answered until its route is cut.
type probed struct {
	net.Conn
	plant *datacenter
	route route
}

// Read lets a test close this end in the name of the process.
func (c probed) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.ErrClosedPipe) {
		err = io.EOF
	}
	return n, err
}

func (c probed) SinceLastPacket() time.Duration {
	if at, cut := c.plant.cuts.Load(c.route); cut {
		return time.Since(at.(time.Time))
	}
	return 0
}

func openDatacenter(t *testing.T, timeout time.Duration, more ...func(*Config)) *datacenter {
	q := &datacenter{trio: &trio{t: t, store: memstore.NewServer(memstore.Options{}), ports: &ports{}}}
	change := func(c *Config) {
		q.configure(timeout)(c)
		for _, f := range more {
			f(c)
		}
	}
	q.a, q.b, q.c = q.open("a", change), q.open("b", change), q.open("c", change)
	createRS(t, q.a)
	for n := range 8 {
		q.rs = append(q.rs, q.start(q.a, n+2))
	}
	for _, p := range q.rs {
		exists(p.client, p.znode()) // their timeouts count from here
	}
	return q
}

func (q *datacenter) configure(timeout time.Duration) func(*Config) {
	return func(c *Config) {
		c.UnreachableTimeout = func(znode.Path) time.Duration { return timeout }
		c.dial = func(ctx context.Context, address string) (net.Conn, error) {
			if _, cut := q.cuts.Load(route{c.ID, address}); cut {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			conn, err := q.ports.dial(ctx, address)
			return probed{conn, q, route{c.ID, address}}, err
		}
		c.LastReport = func(context.Context, znode.Path, func(znode.Path) (string, string)) (time.Time, error) {
			switch {
			case c.ID != "c" || q.hung.Load(): // only one member can ask the master
				return time.Time{}, errors.New("no answer")
			case q.reports.Load():
				return time.Now().Truncate(3 * time.Second), nil
			}
			return time.Unix(1, 0), nil
		}
	}
}

// cut cuts processes off from members, each of which is a letter.
func (q *datacenter) cut(members string, all ...*process) {
	for _, member := range members {
		for _, p := range all {
			q.cuts.LoadOrStore(route{string(member), p.address}, time.Now())
		}
	}
}

func (q *datacenter) heal(all ...*process) {
	for _, member := range "abcd" {
		for _, p := range all {
			q.cuts.Delete(route{string(member), p.address})
		}
	}
}

// wantShown checks what the members b and c say about p.
func (q *datacenter) wantShown(p *process, paused, lost bool, spared string) {
	q.t.Helper()
	for _, s := range []*Server{q.b, q.c} {
		var got Session
		for _, x := range s.Sessions() {
			if x.ID == p.client.Session.SessionID {
				got = x
			}
		}
		if got.ID == 0 || got.Paused != paused || got.MachineLost.IsZero() == lost ||
			!strings.Contains(got.Spared, spared) || spared == "" && got.Spared != "" {
			q.t.Errorf("%s shows %+v; want paused %t, lost %t, spared %q", s.cfg.ID, got, paused, lost, spared)
		}
	}
}

// wantLeft checks the departure of p.
func (q *datacenter) wantLeft(p *process, paused, lost bool, by string) {
	q.t.Helper()
	var got Departure
	for _, d := range known(q.b) {
		if d.Path == p.znode() {
			got = q.b.Corrected(d)
		}
	}
	if got.Path == "" || got.Crashed || got.Paused != paused || got.MachineLost.IsZero() == lost || got.EndedBy != by {
		q.t.Errorf("got the departure %+v; want paused %t, lost %t, ended by %q", got, paused, lost, by)
	}
}

// Without a timeout, a pause and a lost machine are distinguished, and both keep their sessions.
func TestPauseOrLostMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openDatacenter(t, 0)
		off, paused, wakes := q.rs[0], q.rs[1], q.rs[2]
		q.cut("abc", off)
		lockedOut := q.rs[3]
		lockedOut.client.Close()
		q.ports.set(paused.address, silent) // its queue is full
		time.Sleep(7 * time.Second)
		q.wantShown(off, false, true, "")
		q.wantShown(paused, false, false, "")
		q.wantExpire(q.b, paused.machine.String(), "its port answers")
		time.Sleep(75 * time.Second)
		q.wantShown(off, false, true, "")
		q.wantShown(wakes, true, false, "")
		q.wantShown(lockedOut, false, false, "")
		exists(wakes.client, wakes.znode())
		time.Sleep(2 * time.Second)
		q.wantShown(wakes, false, false, "")
		time.Sleep(10 * time.Second)
		q.heal(off)
		time.Sleep(5 * time.Minute)
		q.wantLeft(off, false, true, "")
		q.wantLeft(paused, true, false, "")
	})
}

func TestUnreachableTimeout(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	const s = time.Second
	endsAfter := func(q *datacenter, p *process, least, most time.Duration) {
		q.t.Helper()
		q.wantListed(p, least, true)
		q.wantListed(p, most-least, false)
		q.wantLeft(p, false, true, "--unreachable-timeout")
	}
	for name, scenario := range map[string]func(q *datacenter, p *process){
		"a rack vanishes": func(q *datacenter, p *process) {
			q.cut("abc", q.rs[:3]...)
			endsAfter(q, p, 10*s, 12*s)
			if left := known(q.b); len(left) != 3 {
				q.t.Errorf("got the departures %+v; want three", left)
			}
		},
		"the keeper vanishes too": func(q *datacenter, p *process) {
			q.cut("abc", p)
			_ = q.a.Close()
			endsAfter(q, p, 10*s, 12*s)
		},
		"partitions heal just in time": func(q *datacenter, p *process) {
			for range 2 {
				q.cut("abc", p)
				time.Sleep(10 * s)
				q.heal(p)
				time.Sleep(2 * s)
			}
			q.wantShown(p, false, false, "")
		},
		"a paused process ignores connections": func(q *datacenter, p *process) {
			q.ports.set(p.address, silent)
			q.wantListed(p, 88*s, true)
		},
		"its keeper hears it": func(q *datacenter, p *process) {
			q.cut("abc", p)
			for range 6 {
				q.wantListed(p, 8*s, true)
				exists(p.client, p.znode())
			}
		},
		"another port of its machine answers": func(q *datacenter, p *process) {
			q.startNamed(2, "10.0.0.2:16000", "10.0.0.2:16000")
			q.cut("abc", p)
			q.wantListed(p, 60*s, true)
		},
		"one member reaches it, and then stops": func(q *datacenter, p *process) {
			q.cut("ab", p)
			time.Sleep(50 * s)
			q.wantShown(p, false, false, "")
			_ = q.c.Close()
			endsAfter(q, p, 9*s, 14*s)
		},
		"one member reaches nobody": func(q *datacenter, p *process) {
			q.cut("a", q.rs...)
			time.Sleep(40 * s)
			q.wantShown(p, false, false, "")
			q.cut("bc", p)
			endsAfter(q, p, 10*s, 16*s)
		},
		"half fall silent, and one is slow to return": func(q *datacenter, p *process) {
			q.cut("abc", q.rs[:4]...)
			time.Sleep(30 * s)
			q.heal(q.rs[1:]...)
			time.Sleep(50 * s)
			q.wantShown(p, false, true, "half or more")
		},
		"the master hears it, hangs, and hears it no more": func(q *datacenter, p *process) {
			q.reports.Store(true)
			q.cut("abc", p)
			time.Sleep(20 * s)
			q.hung.Store(true)
			time.Sleep(30 * s)
			q.wantShown(p, false, true, "master still hears")
			q.reports.Store(false)
			q.hung.Store(false)
			endsAfter(q, p, 10*s, 22*s)
		},
		"the quorum serves nobody for a while": func(q *datacenter, p *process) {
			q.cut("abc", p)
			time.Sleep(3 * s)
			q.store.SetDown(true)
			time.Sleep(30 * s)
			q.store.SetDown(false)
			endsAfter(q, p, 7*s, 16*s)
		},
		"a member has no timeout": func(q *datacenter, p *process) {
			q.open("d", q.configure(0))
			time.Sleep(2 * s)
			q.cut("abcd", p)
			q.wantListed(p, 60*s, true)
		},
		"a member posts no notes": func(q *datacenter, p *process) {
			q.openWithNoteFilter(func(string) bool { return false })
			q.cut("abc", p)
			q.wantListed(p, 60*s, true)
		},
		"a member's answers are lost": func(q *datacenter, p *process) {
			q.openWithNoteFilter(func(topic string) bool { return topic != "answer" })
			q.cut("abc", p)
			q.wantListed(p, 60*s, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openDatacenter(t, 10*s)
				scenario(q, q.rs[0])
			})
		})
	}
}
