package away

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// telling is what a connected client may wait for the news, from the moment
	// that hquorum knows.
	telling = 2 * time.Second
	// knowing is how long hquorum may take to know: two ticks of silence, or half
	// a tick of refusals, and what a busy machine adds.
	knowing, knowingRefused = 6 * time.Second, 3 * time.Second
	// holding is how long hquorum then keeps its clients if the store is only silent: the rest of five ticks, which
	// count from its next probe.
	holding = 6500 * time.Millisecond
	// atOnce is how long a client that is refused may wait on a busy machine: no time
	// limit of anybody's.
	atOnce = 2 * time.Second
	// recovering is how long hquorum may take to serve after etcd answers: a second, and
	// what a busy machine adds.
	recovering = 2 * time.Second

	short, long = 4 * time.Second, 30 * time.Second
)

// story is a backend that goes away under hquorum and its clients, and comes back.
type story struct {
	*testing.T
	fault   fault
	backend backend
	shim    *peer.Hquorum

	// alive and brief ping until they are told, with a long and a short timeout;
	// dead has no connection when the backend goes. Each has an ephemeral znode.
	alive, brief, dead *client
}

func TestAway(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			if f.name != "hangs" {
				suite.In(t, suite.Faults)
			}
			b := f.setUp(t)
			s := &story{T: t, fault: f, backend: b, shim: startShim(t, b.endpoints, "--read-only-mode")}
			s.begin()
			s.goesAway()
			s.refusesWriters()
			s.says()
			reader := s.servesReaders()
			time.Sleep(outage)
			s.comesBack(reader)
			s.sessionsLive()
			s.deadExpire()
		})
	}
}

func (s *story) begin() {
	s.alive, s.brief, s.dead = open(s.T, s.shim.Addr(), long), open(s.T, s.shim.Addr(), short), open(s.T, s.shim.Addr(), short)
	s.alive.create("/data", 0)
	s.alive.create("/alive", 1)
	s.brief.create("/brief", 1)
	s.dead.create("/dead", 1)
	s.alive.must(wire.Op{Code: wire.GetData, Path: "/data", Watch: true})
	s.brief.must(wire.Op{Code: wire.Exists, Path: "/data"}) // it has seen everything
	s.dead.Close()
}

// goesAway measures how long clients that are connected take to hear of it.
func (s *story) goesAway() {
	s.Helper()
	told := []<-chan time.Time{s.alive.pings(), s.brief.pings()}
	start := time.Now()
	s.backend.away()
	limit := knowing
	if s.fault.refused {
		limit = knowingRefused
	}
	poll.Until(s.T, limit, "hquorum knows that its store is gone", func() bool {
		return s.status("/readyz") == http.StatusServiceUnavailable
	})
	knows := time.Now()
	due := knows.Add(telling)
	if !s.fault.refused {
		due = due.Add(holding)
	}
	for _, ended := range told {
		select {
		case at := <-ended:
			s.Logf("known after %v, told after %v", knows.Sub(start).Round(time.Millisecond), at.Sub(start).Round(time.Millisecond))
		case <-time.After(time.Until(due)):
			s.Fatalf("a connected client was not told within %v", due.Sub(knows))
		}
	}
}

func (s *story) refusesWriters() {
	s.Helper()
	for name, r := range map[string]wire.ConnectRequest{
		"a new client": {Timeout: 30_000}, "one with a session": s.alive.again(),
		"one that may read, from the future": {Timeout: 30_000, ReadOnly: true, LastZxidSeen: 1 << 60},
	} {
		start := time.Now()
		if _, err := connect(s.T, s.shim.Addr(), r); !errors.Is(err, errRefused) {
			s.Errorf("%s: %v", name, err)
		}
		if took := time.Since(start); took > atOnce {
			s.Errorf("%s was refused after %v", name, took)
		}
	}
}

// says asks the words and the health of a server that serves readers only.
func (s *story) says() {
	s.Helper()
	for word, want := range map[string]string{
		"isro": "ro", "ruok": "This ZooKeeper instance is not currently serving requests\n", "srvr": "\nMode: read-only\n",
		"stat": "READ-ONLY mode; serving only read-only clients\n", "mntr": "zk_server_state\tread-only\n",
	} {
		if got, err := peer.FourLetters(s.shim.Addr(), word); err != nil || !strings.Contains(got, want) {
			s.Errorf("%s: %q, %v", word, got, err)
		}
	}
	if got := s.status("/healthz"); got != http.StatusOK {
		s.Errorf("healthz: %d", got)
	}
	if _, text := s.get("/readyz"); !strings.HasPrefix(text, "serving only read-only clients: etcd at ") {
		s.Errorf("readyz: %q", text)
	}
	if _, text := s.get("/metrics"); !strings.Contains(text, "\nhquorum_read_only 1\n") || !strings.Contains(text, "\nhquorum_serving 0\n") {
		s.Error("metrics do not tell")
	}
}

// servesReaders looks at the tree with a new session, which it returns, and with the
// session of a client that lives.
func (s *story) servesReaders() *client {
	s.Helper()
	for _, r := range []wire.ConnectRequest{s.alive.again(), {Timeout: 30_000}} {
		r.ReadOnly = true
		c, err := connect(s.T, s.shim.Addr(), r)
		if err != nil || !c.session.ReadOnly || r.SessionID != 0 && c.session.SessionID != r.SessionID {
			s.Fatalf("a client that may be read-only: %+v, %v", c, err)
		}
		if got := c.must(wire.Op{Code: wire.GetData, Path: "/data"}); string(got.Data) != "/data" {
			s.Errorf("read-only: %q", got.Data)
		}
		for _, op := range []wire.Op{{Code: wire.SetData, Path: "/data", Version: -1}, {Code: wire.Sync, Path: "/data"}} {
			if f, err := c.ask(op); err != nil || f.Err != notReadOnly {
				s.Errorf("read-only: %v answered %v, %v", op.Code, f.Err, err)
			}
		}
		if r.SessionID == 0 {
			return c
		}
		c.Close()
	}
	return nil
}

// notReadOnly is ZooKeeper's code for what needs more than a read-only server.
const notReadOnly wire.Err = -119

func (s *story) comesBack(reader *client) {
	s.Helper()
	sent := reader.pings()
	s.backend.back()
	start := time.Now()
	poll.Until(s.T, recovering, "a new client is served again", func() bool {
		_, err := connect(s.T, s.shim.Addr(), wire.ConnectRequest{Timeout: 30_000})
		return err == nil
	})
	s.Logf("served again after %v", time.Since(start).Round(time.Millisecond))
	select {
	case <-sent:
	case <-time.After(time.Until(start.Add(recovering))):
		s.Errorf("a read-only client is left with what it has")
	}
	if got := s.status("/readyz"); got != http.StatusOK {
		s.Errorf("readyz: %d", got)
	}
	if got, err := peer.FourLetters(s.shim.Addr(), "isro"); got != "rw" {
		s.Errorf("isro: %q, %v", got, err)
	}
}

// sessionsLive comes back with the sessions that had time left, and the watch.
func (s *story) sessionsLive() {
	s.Helper()
	seen := s.alive.zxid
	alive, err := connect(s.T, s.shim.Addr(), s.alive.again())
	if err != nil || !alive.exists("/alive") {
		s.Fatalf("the session has not outlived the outage: %v", err)
	}
	if s.fault.stops {
		brief, err := connect(s.T, s.shim.Addr(), s.brief.again())
		if err != nil || !brief.exists("/brief") {
			s.Errorf("the session of %v has not outlived an outage of %v: %v", short, outage, err)
		}
		if !alive.exists("/dead") {
			s.Error("a session has ended as if time had not stood still")
		}
	}
	alive.must(wire.Op{Code: wire.SetWatches, Zxid: seen, Lists: [5][]string{{"/data"}, {}, {}}})
	open(s.T, s.shim.Addr(), long).set("/data", "after")
	if e := alive.event(); e.Type != wire.EventDataChanged || e.Path != "/data" {
		s.Errorf("event: %+v", e)
	}
	s.alive = alive
}

func (s *story) deadExpire() {
	s.Helper()
	poll.Until(s.T, short+5*time.Second, "the session of the client that died ends", func() bool {
		return !s.alive.exists("/dead")
	})
	if !s.alive.exists("/alive") {
		s.Error("so has that of one that lives")
	}
}

func (s *story) status(path string) int {
	code, _ := s.get(path)
	return code
}

func (s *story) get(path string) (code int, text string) {
	s.Helper()
	response, err := http.Get("http://" + s.shim.AdminAddr() + path)
	check(s.T, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	check(s.T, err)
	return response.StatusCode, string(body)
}
