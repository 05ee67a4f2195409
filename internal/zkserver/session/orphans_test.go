package session_test

import (
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// lease is how long the others consider a server alive.
const lease = 6 * time.Second

// Whenever a server dies, its sessions last at least the timeout of a client that was heard just before, but
// not much longer.
func TestDeadServer(t *testing.T) {
	for number := range uint64(40) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(number, 1))
			server := newServer(t, memstore.Options{})
			s := start(t, "here", server.Open("", nil))
			start(t, "there", server.Open("", nil))
			timeout := minTimeout + time.Duration(r.IntN(86_000))*time.Millisecond
			got, _ := s.open(timeout)
			if err := s.ephemeral(got, "/noted"); err != nil {
				t.Fatal(err)
			}
			for range r.IntN(4) {
				pass(time.Duration(r.Int64N(int64(timeout))))
				s.Touch(got.ID)
			}
			died := time.Now()
			s.stop()
			pass(timeout - time.Since(died))
			if stored(t, server, got.ID) == nil {
				t.Fatalf("timeout %v: the session ended before", timeout)
			}
			pass(lease + time.Second)
			if stored(t, server, got.ID) != nil || znodes(t, server) != born {
				t.Fatalf("timeout %v: the session lives on %v after the server's death", timeout, time.Since(died))
			}
			if d := departure(t, server); d == nil || d.Cause != record.CauseServerDied || d.Server != "here" {
				t.Errorf("its znode has left as %+v", d)
			}
		})
	}
}

// The session of an in-process client lives as long as the process does. After that, it ends one timeout
// after the last requested renewal.
func TestInProcessSessionLivesAsLongAsItsProcess(t *testing.T) {
	for number := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(number, 1))
			server := newServer(t, memstore.Options{})
			s := start(t, "here", server.Open("", nil))
			start(t, "there", server.Open("", nil))
			timeout := lease + time.Duration(r.IntN(80_000))*time.Millisecond
			got, err := s.OpenInProcess(t.Context(), timeout)
			if err != nil {
				t.Fatal(err)
			}
			for range 5 {
				pass(timeout * 9 / 10)
				s.Touch(got.ID)
			}
			pass(time.Duration(r.Int64N(int64(timeout / 2))))
			if err := s.Prolong(t.Context(), got.ID); err != nil {
				t.Fatal(err)
			}
			s.stop()
			pass(timeout - time.Millisecond)
			if stored(t, server, got.ID) == nil {
				t.Fatalf("timeout %v: it ended before", timeout)
			}
			pass(2 * time.Second)
			if stored(t, server, got.ID) != nil {
				t.Fatalf("timeout %v: it lives on", timeout)
			}
			before := s.Registration()
			if err := s.Prolong(t.Context(), got.ID); err == nil && s.Registration() == before {
				t.Error("prolonged after its end, without the need to reclaim it")
			}
			if _, err := s.Reclaim(t.Context(), got, ""); err == nil {
				t.Error("reclaimed after its end")
			}
		})
	}
}

// A session that is resumed at the last moment lives on.
func TestResumeOfAnOrphan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		a, b := start(t, "a", server.Open("", nil)), start(t, "b", server.Open("", nil))
		was, _ := a.open(minTimeout)
		a.stop()
		pass(minTimeout + lease - time.Second)
		c := b.bind(b.resume(was))
		pass(minTimeout - time.Millisecond)
		c.check(t, nil)
		pass(time.Second)
		c.check(t, session.ErrExpired)
	})
}

// No session is lost if all servers are down for longer than any timeout. Once they are back, clients have
// their full timeout to reconnect.
func TestOutageOfAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		a, b := start(t, "a", server.Open("", nil)), start(t, "b", server.Open("", nil))
		kept, _ := a.open(10 * time.Second)
		other, _ := b.open(10 * time.Second)
		lost, _ := b.open(10 * time.Second)
		if err := a.ephemeral(kept, "/e"); err != nil {
			t.Fatal(err)
		}
		a.stop()
		b.stop()
		pass(time.Hour)
		again := start(t, "a", server.Open("", nil)) // the same server, restarted
		pass(9 * time.Second)
		for _, was := range []session.Session{kept, other} {
			got := again.resume(was)
			if got.Epoch <= was.Epoch {
				t.Error("what the former process may still have under way is not fenced")
			}
			again.bind(got)
		}
		pass(9 * time.Second)
		again.Touch(kept.ID)
		again.Touch(other.ID)
		if stored(t, server, kept.ID) == nil || stored(t, server, other.ID) == nil || stored(t, server, lost.ID) != nil || znodes(t, server) != born+1 {
			t.Error("want the two that were resumed, and not the other")
		}
	})
}

// A server that is wrongly considered dead registers again, and its clients' requests count. A session that
// is resumed there gets a new epoch, because other servers may be about to end the old one.
func TestRegistersAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		s := start(t, "here", server.Open("", nil))
		start(t, "there", server.Open("", nil))
		got, c := s.open(10 * time.Second)
		leases := server.Leases()
		if len(leases) != 2 {
			t.Fatalf("%d leases", len(leases))
		}
		for _, id := range leases {
			server.Expire(id)
		}
		for range 10 {
			pass(9 * time.Second)
			s.Touch(got.ID)
		}
		c.check(t, nil)
		if again := s.resume(got); again.Epoch <= got.Epoch {
			t.Errorf("epoch %d after %d", again.Epoch, got.Epoch)
		}
		if err := s.Alive(); err != nil {
			t.Error(err)
		}
	})
}

// A server that cannot reach the store considers itself dead before the others do.
func TestServerConsidersItselfDeadBeforeTheOthersDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		s := start(t, "here", server.Open("", nil))
		pass(time.Minute)
		if err := s.Alive(); err != nil {
			t.Fatal(err)
		}
		server.SetDown(true)
		down := time.Now()
		for s.Alive() == nil {
			pass(10 * time.Millisecond)
		}
		if after := time.Since(down); after > lease-timeouts.Margin+10*time.Millisecond || after < 3*time.Second {
			t.Errorf("it takes itself for dead after %v", after)
		}
		if err := s.Alive(); !errors.Is(err, store.ErrUnavailable) {
			t.Error(err)
		}
		server.SetDown(false)
		pass(time.Second)
		if err := s.Alive(); err != nil {
			t.Error(err)
		}
	})
}

// Sessions whose clients are heard just in time never end, whatever the mix of timeouts.
func TestManyTimeoutsForALongTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		s := start(t, "here", server.Open("", nil))
		all := map[znode.SessionID]bool{}
		end := time.Now().Add(30 * time.Minute)
		for timeout := minTimeout; timeout <= maxTimeout; timeout += 7 * time.Second {
			got, _ := s.open(timeout)
			all[got.ID] = true
			go func() {
				for time.Now().Before(end) {
					s.Touch(got.ID)
					time.Sleep(timeout - time.Millisecond)
				}
			}()
		}
		pass(time.Until(end) - time.Second)
		if s.Len() != len(all) {
			t.Errorf("%d sessions, want %d", s.Len(), len(all))
		}
		pass(2 * maxTimeout)
		if n := s.Len(); n != 0 {
			t.Errorf("%d sessions are left when nobody is heard any more", n)
		}
	})
}
