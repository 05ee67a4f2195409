package zkserver

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestAdvertisedIsAdmitted compares what a server reports with what a client gets, under each combination of faults.
func TestAdvertisedIsAdmitted(t *testing.T) {
	why := errors.New("a cause")
	troubles := []func(*Server, *memstore.Server){
		func(s *Server, _ *memstore.Server) { s.StepAside(why) },
		func(s *Server, _ *memstore.Server) { s.Withhold(why) },
		func(s *Server, _ *memstore.Server) { s.retire(why) },
		func(_ *Server, store *memstore.Server) { store.SetDown(true) },
	}
	seen := map[string]bool{}
	for set := range 2 << len(troubles) {
		synctest.Test(t, func(t *testing.T) {
			store := memstore.NewServer(memstore.Options{})
			s := open(t, Config{Whitelist: []string{"*"}, NoReadOnly: set>>len(troubles) == 1}, store.Open("/x/", nil))
			defer s.Close()
			for i, cause := range troubles {
				if set>>i&1 == 1 {
					cause(s, store)
				}
			}
			time.Sleep(2 * s.limits.Silence)
			_, session, admitted := connect(t, s, proto.ConnectRequest{})
			_, verdict := s.words.Health()
			isro := word(t, s, "isro")
			seen[isro] = true
			said := fmt.Sprint(isro != "null", strings.Contains(word(t, s, "srvr"), "Mode: "),
				isro == "ro", strings.Contains(verdict, "read-only"))
			if want := fmt.Sprint(admitted, admitted, session.ReadOnly, session.ReadOnly); said != want {
				t.Errorf("troubles %05b: isro, srvr, isro and /readyz say %s; the client got %s", set, said, want)
			}
		})
	}
	if len(seen) != 3 {
		t.Errorf("isro has said %v; want rw, ro and null", seen)
	}
}

func TestWithheldTreeIsNotServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, why := open(t, Config{}, memstore.New()), errors.New("its tree differs")
		defer s.Close()
		c := client(t, s)
		s.Withhold(why)
		c.Closed()
		time.Sleep(time.Minute)
		if err := s.Health(); !errors.Is(err, why) {
			t.Errorf("while it is withheld, Health() = %v; want %v", err, why)
		}
		request := proto.ConnectRequest{Timeout: 10000, HasReadOnly: true, ReadOnly: true}
		if got, ok := dial(t, s).Handshake(request); ok {
			t.Errorf("a read-only client got %+v; want no session", got)
		}
		s.Withhold(nil)
		time.Sleep(time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("afterwards, Health() = %v; want nil", err)
		}
	})
}

func TestWithheldServerLeavesItsSessionsToTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bob := neighbours(t)
		defer ann.Close()
		defer bob.Close()
		silent := holder(t, bob.Server, 10*time.Second)
		bob.Withhold(errors.New("its tree differs"))
		silent.Closed()
		time.Sleep(7 * time.Second)
		if got := ann.replica.Servers(); len(got) != 1 {
			t.Errorf("got the servers %v; want only ann", got)
		}
		wantLock(t, ann.Server, "while its client may move", true)
		time.Sleep(10 * time.Second)
		wantLock(t, ann.Server, "after its timeout", false)
		bob.Withhold(nil)
		time.Sleep(time.Second)
		mustCreate(client(t, bob.Server), "/back", 0)
	})
}

var errGuess = errors.New("it has stepped aside")

// holder returns a client that has the ephemeral znode /lock.
func holder(t *testing.T, s *Server, timeout time.Duration) *conntest.Client {
	c := dial(t, s)
	c.Open(timeout)
	mustCreate(c, "/lock", znode.ModeEphemeral)
	return c
}

func wantLock(t *testing.T, s *Server, when string, want bool) {
	t.Helper()
	synctest.Wait()
	if got := node(s, "/lock") != nil; got != want {
		t.Errorf("%s: the session lives: got %t; want %t", when, got, want)
	}
}

// stay fails unless a client is served once a second for a while.
func stay(c *conntest.Client, d time.Duration) {
	for range d / time.Second {
		time.Sleep(time.Second)
		exists(c, "/")
	}
}

// comeBack waits until a client is disconnected, and resumes its session after a rest.
func comeBack(t *testing.T, s *Server, c *conntest.Client, rest time.Duration) *conntest.Client {
	t.Helper()
	c.Closed()
	time.Sleep(rest)
	old, next := c.Session, dial(t, s)
	request := proto.ConnectRequest{Timeout: old.Timeout, SessionID: old.SessionID, Password: old.Password}
	got, _ := next.Handshake(request)
	if got.SessionID != old.SessionID {
		t.Fatalf("the client came back, and got %+v; want its session", got)
	}
	return next
}

func TestWrongGuessCostsOneReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{}, memstore.New())
		defer s.Close()
		c := holder(t, s, 4*time.Second)
		for range 2 {
			stay(c, time.Minute)
			time.Sleep(3 * time.Second) // it still gets a full timeout
			s.StepAside(errGuess)
			c = comeBack(t, s, c, 3*time.Second)
			stay(c, time.Minute)
			ready, verdict := s.words.Health()
			if ready || !strings.Contains(verdict, errGuess.Error()) || word(t, s, "ruok") == "imok" {
				t.Errorf("ready: got %t, %q; want /readyz and ruok to fail, with the reason", ready, verdict)
			}
			s.StepAside(nil)
		}
		if got := s.sessions.Registration(); got != 1 {
			t.Errorf("the server has registered %d times; want it to keep its lease", got)
		}
	})
}

func TestNewClientIsServedBeforeItIsAskedToLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{}, memstore.New())
		defer s.Close()
		s.StepAside(errGuess)
		time.Sleep(time.Minute)
		c := holder(t, s, 4*time.Second)
		stay(c, 9*time.Second)
		stay(comeBack(t, s, c, 3*time.Second), time.Minute)
	})
}

func TestOnlyAClientWithAChoiceIsHeld(t *testing.T) {
	for _, c := range []struct {
		aside    error
		password string
		want     time.Duration
	}{{errGuess, proto.HasChoice, 2 * time.Second}, {errGuess, "", 0}, {nil, proto.HasChoice, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s := open(t, Config{}, memstore.New())
			defer s.Close()
			s.StepAside(c.aside)
			time.Sleep(time.Minute)
			began := time.Now()
			got, _ := dial(t, s).Handshake(proto.ConnectRequest{Timeout: 30000, Password: []byte(c.password)})
			if took := time.Since(began).Round(time.Second); got.SessionID == 0 || took != c.want {
				t.Errorf("%+v: got %+v after %v; want a session after %v", c, got, took, c.want)
			}
		})
	}
}

func TestSilentSessionEndsOnAServerThatStandsAside(t *testing.T) {
	const timeout = 20 * time.Second
	for name, c := range map[string]struct {
		verdicts []error // one for each second, in turn
		delay    time.Duration
		lives    bool
	}{
		"the guess is right":            {[]error{errGuess}, 3 * time.Second, false},
		"the guess comes and goes":      {[]error{errGuess, nil}, 0, false},
		"no other server is any better": {[]error{nil}, 3 * time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var slow atomic.Bool
			s := open(t, Config{}, memstore.NewServer(memstore.Options{}).Open("/x/",
				func(memstore.Call) (f memstore.Fault) {
					if slow.Load() && c.delay > 0 { // the store answers only at multiples of the delay
						f.Before = time.Until(time.Now().Add(c.delay - 1).Truncate(c.delay))
					}
					return f
				}))
			defer s.Close()
			stay(holder(t, s, timeout), 10*time.Second)
			slow.Store(true)
			for i := range int(timeout.Seconds()) + 8 {
				s.StepAside(c.verdicts[i%len(c.verdicts)])
				time.Sleep(time.Second)
			}
			wantLock(t, s, name, c.lives)
		})
	}
}

// The verdict is out of date here: it takes some seconds to learn that the others do not serve either.
func TestOutageEndsNoSessionOnAServerThatStandsAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, store.Open("/x/", nil))
		defer s.Close()
		c := holder(t, s, 4*time.Second)
		stay(c, 10*time.Second)
		s.StepAside(errGuess)
		c = comeBack(t, s, c, time.Second)
		store.SetDown(true)
		time.Sleep(time.Minute)
		store.SetDown(false)
		stay(comeBack(t, s, c, 3*time.Second), time.Minute)
	})
}

func TestWriterThatStepsAsideLetsAnotherWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bob := neighbours(t)
		defer ann.Close()
		defer bob.Close()
		ann.leads.Store(false)
		ann.StepAside(errGuess)
		time.Sleep(time.Second)
		mustCreate(client(t, bob.Server), "/bob", 0)
		mustCreate(client(t, ann.Server), "/ann", 0)
		if got := ann.Writer(); got.Address != "bob" {
			t.Errorf("Writer() = %+v; want bob", got)
		}
	})
}
