package zkserver

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// wantSilent checks, to the second, for how long each member knows p to be silent. 0 means that p is not silent.
func (q *trio) wantSilent(p *process, want time.Duration) {
	q.t.Helper()
	for _, s := range []*Server{q.a, q.b, q.c} {
		for _, x := range s.Sessions() {
			got := time.Duration(0)
			if !x.SilentSince.IsZero() {
				got = time.Since(x.SilentSince).Round(time.Second)
			}
			if x.ID == p.client.Session.SessionID && got != want {
				q.t.Errorf("on %s %s is silent for %v, want %v", s.cfg.ID, p.address, got, want)
			}
		}
	}
}

// wantExpire checks that the error of Expire contains want, or that there is no error if want is empty.
func (q *trio) wantExpire(s *Server, host, want string) {
	q.t.Helper()
	ended, err := s.Expire(q.t.Context(), host, "joe@zk1")
	done := want == "" && err == nil && len(ended) > 0
	refused := want != "" && err != nil && len(ended) == 0 && strings.Contains(err.Error(), want)
	if !done && !refused {
		q.t.Errorf("expire %s: got %+v, %v, want the error %q", host, ended, err, want)
	}
}

// Every member knows that a server has missed its ping, until the server is heard from again.
func TestSilenceOfAProcessIsKnownToEveryMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := q.start(q.a, 2)
		time.Sleep(25 * time.Second)
		q.wantSilent(p, 0)
		time.Sleep(10 * time.Second)
		q.wantSilent(p, 40*time.Second)
		exists(p.client, p.znode())
		time.Sleep(time.Second)
		q.wantSilent(p, 0)
		if time.Sleep(2 * time.Minute); len(q.notes()) > 0 {
			t.Errorf("after its end got the notes %v, want none", q.notes())
		}
	})
}

// Any member can end the sessions of a machine that is off, and ends no others.
func TestExpireEndsOnlyTheSessionsOfTheMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		off, hangs := q.start(q.a, 2), q.start(q.a, 3)
		q.wantExpire(q.c, "10.0.0.9", `no server on "10.0.0.9"`)
		q.wantExpire(q.c, "10.0.0.2", "its port answers")
		q.ports.set(off.address, silent)
		exists(off.client, off.znode())
		q.wantExpire(q.c, "10.0.0.2", "was last heard from 0 s ago")
		time.Sleep(6 * time.Second)
		q.wantExpire(q.c, "10.0.0.2", "")
		q.wantListed(off, time.Second, false)
		if left := known(q.b); len(left) != 1 || left[0].EndedBy != "joe@zk1" || left[0].Crashed {
			t.Errorf("got %+v, want one departure that joe@zk1 has caused", left)
		}
		off.comeBack(q.b, off.client.Session.Password)
		if got := q.b.Mistakes(); len(got) > 0 {
			t.Errorf("got %+v, want no mistake of hquorum's", got)
		}
		q.wantExpire(q.a, "10.0.0.3", "its port answers")
		time.Sleep(30 * time.Second)
		q.wantExpire(q.a, "10.0.0.3", "")
		q.wantListed(hangs, time.Second, false)
	})
}

// One server that is still heard from proves that the machine is on.
func TestExpireAllOrNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		quiet, talks := q.start(q.a, 2), q.startNamed(2, "10.0.0.2:16000", "10.0.0.2:16000")
		time.Sleep(40 * time.Second)
		exists(talks.client, talks.znode())
		q.wantExpire(q.b, "10.0.0.2", "10.0.0.2:16000 was last heard from")
		q.wantListed(quiet, time.Second, true)
	})
}

// The member that keeps the session is too busy to answer within a second.
func TestExpireWithASlowMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delay atomic.Int64
		q := openTrio(t, nil)
		slow := open(t, crashConfig("slow", q.ports), q.store.Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit {
				time.Sleep(time.Duration(delay.Load()))
			}
			return memstore.Fault{}
		}))
		defer slow.Close()
		p := q.start(slow, 2)
		time.Sleep(40 * time.Second)
		delay.Store(int64(1200 * time.Millisecond))
		q.wantExpire(q.b, "10.0.0.2", "")
		delay.Store(0)
		q.wantListed(p, 2*time.Second, false)
	})
}

// The machine that is off also ran a member of the quorum. Expire works without crash detection.
func TestExpireWithItsMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) { c.NoCrashDetection = true })
		p := q.start(q.a, 2)
		_ = q.a.Close()
		q.wantExpire(q.b, "10.0.0.2", "does not answer")
		time.Sleep(15 * time.Second)
		q.wantExpire(q.b, "10.0.0.2", "")
		q.wantListed(p, time.Second, false)
		if got := q.ports.connections(p.address); got > 0 {
			t.Errorf("got %d connections to its port, want none", got)
		}
	})
}
