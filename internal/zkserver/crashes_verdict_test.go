package zkserver

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// trio is three servers on one store, and a region server that stays alive.
type trio struct {
	t       *testing.T
	store   *memstore.Server
	ports   *ports
	a, b, c *Server
}

// openTrio opens a trio. change, if set, modifies the Config of each server.
func openTrio(t *testing.T, change func(*Config)) *trio {
	q := &trio{t: t, store: memstore.NewServer(memstore.Options{}), ports: &ports{}}
	q.a, q.b, q.c = q.open("a", change), q.open("b", change), q.open("c", change)
	createRS(t, q.a)
	q.start(q.b, 1)
	return q
}

// openSplitTrio opens a trio whose member c has its own network, in which the second and third machines
// accept connections.
func openSplitTrio(t *testing.T) (q *trio, fromC *ports) {
	fromC = &ports{}
	fromC.set("10.0.0.2:16020", accepts)
	fromC.set("10.0.0.3:16020", accepts)
	return openTrio(t, func(c *Config) {
		if c.ID == "c" {
			c.dial = fromC.dial
		}
	}), fromC
}

func (q *trio) open(id string, change func(*Config)) *Server {
	c := crashConfig(id, q.ports)
	if change != nil {
		change(&c)
	}
	s := open(q.t, c, q.store.Open("/x/", nil))
	q.t.Cleanup(func() { _ = s.Close() })
	return s
}

// start starts the nth region server at s, with a timeout of 90 s. The first has an hour.
func (q *trio) start(s *Server, n int) *process {
	timeout := 90 * time.Second
	if n == 1 {
		timeout = time.Hour
	}
	return startProcess(q.t, s, q.ports, n, accepts, timeout)
}

// wantListed waits, and then checks whether the znode of p exists.
func (q *trio) wantListed(p *process, after time.Duration, want bool) {
	q.t.Helper()
	time.Sleep(after)
	if got := node(q.b, p.znode()) != nil; got != want {
		q.t.Errorf("after %v the znode of %s is there: got %t, want %t", after, p.address, got, want)
	}
}

// notes returns the keys of all notes in the store, except the one that each live member keeps about itself.
func (q *trio) notes() (keys []store.Key) {
	_, err := q.store.Open("/x/", nil).Load(q.t.Context(), func(kv store.KV) error {
		_, lives := q.b.replica.Servers()[strings.TrimPrefix(string(kv.Key), "m/note/witness/")]
		if strings.HasPrefix(string(kv.Key), "m/note/") && !lives {
			keys = append(keys, kv.Key)
		}
		return nil
	})
	if err != nil {
		q.t.Fatal(err)
	}
	return keys
}

// comeBack asks s for the session of p, which has ended.
func (p *process) comeBack(s *Server, password []byte) {
	request := proto.ConnectRequest{Timeout: 90_000, SessionID: p.client.Session.SessionID, Password: password}
	if got, _ := connectTo(p.t, s, p.machine).Handshake(request); got.SessionID != 0 {
		p.t.Errorf("got session %+v, want none", got)
	}
	time.Sleep(2 * time.Second)
}

// A process that one member can still reach is not considered crashed.
func TestOtherMembersAreAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, fromC := openSplitTrio(t)
		lives, dies := q.start(q.a, 2), q.start(q.a, 3)
		lives.kill()
		dies.kill()
		fromC.close(dies.address)
		q.wantListed(dies, 410*time.Millisecond, false)
		q.wantListed(lives, time.Minute, true)
		time.Sleep(5 * time.Minute)
		for _, key := range q.notes() {
			if !strings.HasPrefix(string(key), "m/note/verdict/") {
				t.Errorf("got the note %s, want only verdicts to stay", key)
			}
		}
	})
}

// A firewall rejects all members, but resets the existing connections of only one.
func TestIdleConnectionOfAnotherMemberPreventsAVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, fromC := openSplitTrio(t)
		p := q.start(q.a, 2)
		fromC.set(p.address, refuses)
		p.kill()
		q.wantListed(p, 80*time.Second, true)
	})
}

// A member that has just died delays a verdict by a second.
func TestMemberThatDoesNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := q.start(q.a, 2)
		_ = q.c.Close()
		p.kill()
		q.wantListed(p, 1410*time.Millisecond, false)
	})
}

// A process whose connections were reset is not considered crashed while its master hears from it.
func TestMasterIsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stopped atomic.Pointer[time.Time]
		q := openTrio(t, func(c *Config) {
			c.LastReport = func(context.Context, znode.Path, func(znode.Path) (string, string)) (time.Time, error) {
				if at := stopped.Load(); at != nil {
					return *at, nil
				}
				return time.Now().Truncate(3 * time.Second), nil
			}
		})
		p := q.start(q.a, 2)
		p.cutOff(q.a)
		p.kill()
		q.wantListed(p, 30*time.Second, true)
		stopped.Store(new(time.Now()))
		q.wantListed(p, 20*time.Second, false)
	})
}

// If a process comes back at any member, its departure is corrected. Crash detection pauses for its cluster
// on all members, even across a restart, until an operator resumes it.
func TestMistakeCorrectsTheDepartureAndPausesDetection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		byMachine := func(c *Config) { // the fourth machine belongs to another cluster
			c.ProcessCluster = func(p znode.Path) znode.Path {
				if strings.Contains(string(p), "10.0.0.4") {
					return "/other"
				}
				return "/hbase"
			}
		}
		q := openTrio(t, byMachine)
		wronged, same, other := q.start(q.a, 2), q.start(q.b, 3), q.start(q.b, 4)
		sink := follow(t, q.a, hbase)
		wronged.kill()
		q.wantListed(wronged, time.Second, false)
		if wronged.comeBack(q.c, make([]byte, 16)); len(q.a.Mistakes()) > 0 {
			t.Errorf("after a wrong password got %+v, want no mistake", q.a.Mistakes())
		}
		wronged.comeBack(q.c, wronged.client.Session.Password)
		sink.mu.Lock()
		if d := sink.departures; len(d) != 1 || d[0].Crashed || d[0].Returned.IsZero() {
			t.Errorf("got the departures %+v, want one that has returned and not crashed", d)
		}
		sink.mu.Unlock()

		same.kill()
		other.kill()
		q.wantListed(other, time.Second, false)
		q.wantListed(same, 30*time.Second, true)
		_ = q.c.Close()
		q.c = q.open("c", byMachine)
		if got := q.c.Mistakes(); len(got) != 1 || got[0].Cluster != "/hbase" || got[0].Port != wronged.address {
			t.Errorf("after a restart got %+v, want the mistake about %s in /hbase", got, wronged.address)
		}
		for cluster, want := range []int{0, 1} {
			got, err := q.c.ResumeCrashDetection(t.Context(), []znode.Path{"/other", "/hbase"}[cluster], "joe")
			if len(got) != want || err != nil {
				t.Errorf("resumed: got %+v, %v, want %d mistakes", got, err, want)
			}
		}
		q.wantListed(same, 6*time.Second, false)
	})
}

// A process that comes back after its timeout is no mistake, even if it was suspected.
func TestExpiredIsNoMistake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, _ := openSplitTrio(t)
		p := q.start(q.a, 2)
		p.kill()
		q.wantListed(p, 91*time.Second, false)
		if p.comeBack(q.b, p.client.Session.Password); len(q.a.Mistakes()) > 0 {
			t.Errorf("got %+v, want no mistake", q.a.Mistakes())
		}
	})
}
