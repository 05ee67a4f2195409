package zkserver

import (
	"context"
	"net"
	"path"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// ports defines how the ports of processes respond to a connection. The zero value refuses.
type ports struct {
	mu      sync.Mutex
	answers map[string]portAnswer
	asked   map[string]int        // the number of connection attempts
	taken   map[string][]net.Conn // the processes' ends of the connections
}

type portAnswer int

const (
	refuses portAnswer = iota
	accepts
	hangsUp // accepts, and closes the connection at once
	silent  // as if there were no route, or a firewall dropped packets
)

func (p *ports) set(address string, a portAnswer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.answers == nil {
		p.answers, p.asked, p.taken = map[string]portAnswer{}, map[string]int{}, map[string][]net.Conn{}
	}
	p.answers[address] = a
}

// close makes a port refuse connections, and ends the existing ones.
func (p *ports) close(address string) {
	p.set(address, refuses)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.taken[address] {
		_ = c.Close()
	}
}

func (p *ports) dial(ctx context.Context, address string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	p.mu.Lock()
	a := p.answers[address]
	p.asked[address]++
	p.taken[address] = append(p.taken[address], theirs)
	p.mu.Unlock()
	switch a {
	case accepts:
		return ours, nil
	case hangsUp:
		return ours, theirs.Close()
	case silent:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return nil, syscall.ECONNREFUSED
}

// connections returns the number of connection attempts to an address.
func (p *ports) connections(address string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked[address]
}

// remote is a connection that comes over a network.
type remote struct {
	net.Conn
	from net.IP
}

func (r remote) RemoteAddr() net.Addr { return &net.TCPAddr{IP: r.from, Port: 4711} }

// process is a region server: a session, a znode and a port.
type process struct {
	t       *testing.T
	ports   *ports
	address string
	machine net.IP
	client  *conntest.Client
}

func (p *process) znode() znode.Path { return znode.Path("/hbase/rs/" + p.address) }

// machine returns the address of the nth machine.
func machine(n int) net.IP { return net.IPv4(10, 0, 0, byte(n)) }

func connectTo(t *testing.T, s *Server, from net.IP) *conntest.Client {
	client, server := net.Pipe()
	s.hub.Serve(remote{server, from}, conn.Plain)
	return conntest.New(t, client)
}

// createRS creates /hbase/rs, and returns the client that created it.
func createRS(t *testing.T, s *Server) *conntest.Client {
	admin := client(t, s)
	mustCreate(admin, "/hbase", 0)
	mustCreate(admin, "/hbase/rs", 0)
	return admin
}

// startProcess starts the nth region server, whose port responds as a says. The server is silent from then on.
func startProcess(t *testing.T, s *Server, all *ports, n int, a portAnswer, timeout time.Duration) *process {
	p := &process{t: t, ports: all, address: "10.0.0." + strconv.Itoa(n) + ":16020", machine: machine(n)}
	p.client = connectTo(t, s, p.machine)
	all.set(p.address, a)
	p.client.Open(timeout)
	mustCreate(p.client, p.znode(), znode.ModeEphemeral)
	time.Sleep(5 * time.Second) // its port is known by then
	return p
}

// kill does what a kernel does for a process that dies.
func (p *process) kill() {
	p.ports.close(p.address)
	p.client.Close()
}

// cutOff ends the process's connection in a way that does not reveal which side ended it.
func (p *process) cutOff(s *Server) {
	s.hub.Conns(func(c *conn.Conn) {
		if c.SessionID() == p.client.Session.SessionID {
			c.Kick(syscall.ECONNRESET)
		}
	})
}

// resume connects the client again.
func (p *process) resume(s *Server) {
	session := p.client.Session
	p.client = connectTo(p.t, s, p.machine)
	request := proto.ConnectRequest{Timeout: session.Timeout, SessionID: session.SessionID, Password: session.Password}
	if got, ok := p.client.Handshake(request); !ok || got.SessionID != session.SessionID {
		p.t.Errorf("%s could not go on: %+v", p.address, got)
	}
}

// crashConfig returns the Config of a server that detects crashes.
func crashConfig(id string, all *ports) Config {
	return Config{
		ID:                id,
		Noted:             underRS,
		MaxSessionTimeout: time.Hour,
		ProcessPort: func(p znode.Path, _ []byte) string {
			if underRS(p) {
				return path.Base(string(p))
			}
			return ""
		},
		dial: all.dial,
	}
}

// The session of a process that has died ends at once. Any other session ends after its timeout.
func TestCrashesEndSessionsAtOnceAndOthersTimeOut(t *testing.T) {
	for name, c := range map[string]struct {
		port   portAnswer
		happen func(s *Server, p, other *process)
		// within is how soon the crash is noticed. If it is 0, the session lives for its timeout.
		within time.Duration
	}{
		"killed": {accepts, func(_ *Server, p, _ *process) { p.kill() }, 410 * time.Millisecond},
		"several are killed at once": {accepts, func(s *Server, p, other *process) {
			startProcess(p.t, s, p.ports, 3, accepts, time.Hour)
			other.kill()
			p.kill()
		}, 410 * time.Millisecond},
		"all fall silent at once, as when this machine loses its network": {accepts, func(_ *Server, p, other *process) {
			other.kill()
			p.kill()
		}, 0},
		"killed when its connection had been lost": {accepts, func(_ *Server, p, _ *process) {
			p.client.Close()
			time.Sleep(10 * time.Second)
			p.kill()
		}, 6 * time.Second},
		"killed, and keeps no idle connections": {hangsUp, func(_ *Server, p, _ *process) {
			p.kill()
		}, 410 * time.Millisecond},
		"killed when this server had closed its connection": {accepts, func(s *Server, p, _ *process) {
			p.cutOff(s)
			p.kill()
		}, 5 * time.Second},
		"a firewall rejects": {accepts, func(s *Server, p, _ *process) {
			p.ports.set(p.address, refuses)
			p.cutOff(s)
		}, 0},
		"a firewall rejects, and it keeps no idle connections": {hangsUp, func(s *Server, p, _ *process) {
			p.ports.set(p.address, refuses)
			p.cutOff(s)
		}, 0},
		"closes its connection behind a firewall": {accepts, func(_ *Server, p, _ *process) {
			p.ports.set(p.address, refuses)
			p.client.Close()
		}, 0},
		"a firewall rejects long after it has closed its connection": {hangsUp, func(_ *Server, p, _ *process) {
			p.client.Close()
			time.Sleep(2 * time.Second)
			p.ports.set(p.address, refuses)
		}, 0},
		"a firewall rejects after a proxy before its port has restarted": {accepts, func(s *Server, p, _ *process) {
			p.ports.close(p.address)
			time.Sleep(time.Second)
			p.ports.set(p.address, accepts)
			time.Sleep(6 * time.Second)
			exists(p.client, p.znode()) // its timeout counts from here
			p.ports.set(p.address, refuses)
			p.cutOff(s)
		}, 0},
		"stands still": {accepts, func(*Server, *process, *process) {}, 0},
		"lost its connection only": {accepts, func(_ *Server, p, _ *process) {
			p.client.Close()
		}, 0},
		"its machine is gone": {accepts, func(_ *Server, p, _ *process) {
			p.ports.set(p.address, silent)
			p.client.Close()
		}, 0},
		"never listened": {refuses, func(_ *Server, p, _ *process) { p.kill() }, 0},
		"a firewall refuses this machine everything": {accepts, func(_ *Server, p, other *process) {
			other.ports.set(other.address, refuses)
			p.kill()
		}, 0},
		"back before the verdict": {accepts, func(s *Server, p, _ *process) {
			p.kill()
			time.Sleep(300 * time.Millisecond)
			p.resume(s)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := &ports{}
				s := open(t, crashConfig("a", all), memstore.NewServer(memstore.Options{}).Open("/x/", nil))
				defer s.Close()
				admin := createRS(t, s)
				other := startProcess(t, s, all, 1, accepts, time.Hour)
				p := startProcess(t, s, all, 2, c.port, time.Minute)
				c.happen(s, p, other)
				began := time.Now()
				for exists(admin, p.znode()) && time.Since(began) < 50*time.Second {
					time.Sleep(10 * time.Millisecond)
				}
				switch took := time.Since(began); {
				case c.within == 0 && took < 50*time.Second:
					t.Errorf("its session ended after %v, and nobody could be sure", took)
				case c.within > 0 && took > c.within:
					t.Errorf("its session ended after %v", took)
				}
				time.Sleep(time.Minute)
				for _, d := range known(s) {
					if d.Path == p.znode() && (d.Cause != CauseExpired || d.Crashed != (c.within > 0)) {
						t.Errorf("it left: %+v", d)
					}
				}
			})
		})
	}
}

// If a process dies together with the hquorum server that kept its session, another server notices.
func TestCrashWithItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, store := &ports{}, memstore.NewServer(memstore.Options{})
		a := open(t, crashConfig("a", all), store.Open("/x/", nil))
		b := open(t, crashConfig("b", all), store.Open("/x/", nil))
		defer b.Close()
		admin := createRS(t, b)
		startProcess(t, b, all, 1, accepts, time.Hour)
		dies, moves := startProcess(t, a, all, 2, accepts, time.Minute), startProcess(t, a, all, 3, accepts, time.Minute)
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		dies.kill()
		moves.resume(b)
		time.Sleep(15 * time.Second)
		if exists(admin, dies.znode()) || !exists(admin, moves.znode()) {
			t.Errorf("the dead one is there: %t, the one that lives: %t", exists(admin, dies.znode()), exists(admin, moves.znode()))
		}
		if left := known(b); len(left) != 1 || !left[0].Crashed {
			t.Errorf("left: %+v", left)
		}
	})
}

// The port of a process is known again soon after the process has reconnected to a restarted hquorum.
func TestCrashAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, store := &ports{}, memstore.NewServer(memstore.Options{})
		s := open(t, crashConfig("a", all), store.Open("/x/", nil))
		createRS(t, s)
		other, p := startProcess(t, s, all, 1, accepts, time.Hour), startProcess(t, s, all, 2, accepts, time.Minute)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = open(t, crashConfig("a", all), store.Open("/x/", nil))
		defer s.Close()
		time.Sleep(40 * time.Second)
		other.resume(s)
		p.resume(s)
		time.Sleep(2 * time.Second)
		p.kill()
		time.Sleep(time.Second)
		if exists(client(t, s), p.znode()) {
			t.Error("its crash was not noticed")
		}
	})
}

// A server whose port cannot be reached is reported as unreachable. One that does not listen is not.
func TestUnreachablePortIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &ports{}
		s := open(t, crashConfig("a", all), memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		createRS(t, s)
		startProcess(t, s, all, 1, accepts, time.Hour)
		startProcess(t, s, all, 2, refuses, time.Hour)
		hidden := startProcess(t, s, all, 3, silent, time.Hour)
		for _, x := range s.Sessions() {
			want := x.ID == hidden.client.Session.SessionID
			if got := len(x.Unreachable) == 1 && x.Unreachable[0] == hidden.address; got != want {
				t.Errorf("%+v", x)
			}
		}
		// A client cannot make this server connect to a machine other than the client's own.
		liar := connectTo(t, s, machine(5))
		liar.Open(time.Hour)
		all.set("10.0.0.4:16020", accepts)
		mustCreate(liar, "/hbase/rs/10.0.0.4:16020", znode.ModeEphemeral)
		time.Sleep(5 * time.Second)
		if all.connections("10.0.0.4:16020") > 0 {
			t.Error("a client has it connect to another machine")
		}
		liar.Call(proto.OpCloseSession, nil)

		all.set(hidden.address, accepts)
		time.Sleep(time.Minute)
		for _, x := range s.Sessions() {
			if len(x.Unreachable) > 0 {
				t.Errorf("it can be reached: %+v", x)
			}
		}
	})
}

// A busy machine can make one connection time out. That must not make a process look dead when it changes its server.
func TestProcessWithAnOpenConnectionIsNotUnreachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &ports{}
		s := open(t, crashConfig("a", all), memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		createRS(t, s)
		p := startProcess(t, s, all, 1, accepts, time.Hour)
		all.set(p.address, silent)
		time.Sleep(time.Minute) // the idle connection cannot be renewed
		all.set(p.address, accepts)
		time.Sleep(10 * time.Second)
		p.cutOff(s)
		time.Sleep(3 * time.Second)
		for _, x := range s.Sessions() {
			if len(x.Unreachable) > 0 {
				t.Errorf("got the unreachable ports %q; want none", x.Unreachable)
			}
		}
	})
}

// If all processes die, no crash is proved. They keep their sessions, and are reported as unreachable.
func TestAllProcessesDie(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := &ports{}
		s := open(t, crashConfig("a", all), memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		createRS(t, s)
		one, other := startProcess(t, s, all, 1, accepts, time.Hour), startProcess(t, s, all, 2, accepts, time.Hour)
		one.kill()
		other.kill()
		time.Sleep(15 * time.Second)
		dead := 0
		for _, x := range s.Sessions() {
			if len(x.Unreachable) == 1 && !x.Connected && x.Unseen == "" {
				dead++
			}
		}
		if dead != 2 {
			t.Errorf("got the sessions %+v; want two without a connection, whose ports are unreachable", s.Sessions())
		}
	})
}

// Sessions are extended by the time for which the store was unreachable, except the session of a process that
// died in that time.
func TestCrashWhileStoreIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, store := &ports{}, memstore.NewServer(memstore.Options{})
		s := open(t, crashConfig("a", all), store.Open("/x/", nil))
		defer s.Close()
		createRS(t, s)
		other, p := startProcess(t, s, all, 1, accepts, time.Hour), startProcess(t, s, all, 2, accepts, time.Minute)
		store.SetDown(true)
		p.kill()
		died := time.Now()
		time.Sleep(20 * time.Second)
		store.SetDown(false)
		time.Sleep(5 * time.Second)
		other.resume(s)
		time.Sleep(2 * time.Second)
		if left := known(s); len(left) != 1 || left[0].Path != p.znode() || !left[0].Crashed || !left[0].Heard.Equal(died) {
			t.Errorf("it died at %v; left: %+v", died, left)
		}
	})
}

// An outage of the store delays the end of a session, but does not change when its client was last heard from.
func TestLastHeardBeforeStoreWasAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, store := &ports{}, memstore.NewServer(memstore.Options{})
		s := open(t, crashConfig("a", all), store.Open("/x/", nil))
		defer s.Close()
		createRS(t, s)
		heard := time.Now()
		startProcess(t, s, all, 1, accepts, time.Minute)
		store.SetDown(true)
		time.Sleep(20 * time.Second)
		store.SetDown(false)
		back := time.Now()
		time.Sleep(2 * time.Minute)
		if left := known(s); len(left) != 1 || left[0].Crashed || !left[0].Heard.Equal(heard) || left[0].Left.Sub(back) < time.Minute {
			t.Errorf("it was heard at %v, and the store was back at %v; left: %+v", heard, back, left)
		}
	})
}
