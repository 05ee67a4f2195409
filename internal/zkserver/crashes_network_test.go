package zkserver

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// startNamed starts a region server on the nth machine that advertises the address name, and listens on listens.
func (q *trio) startNamed(n int, name, listens string) *process {
	p := &process{t: q.t, ports: q.ports, address: name, machine: machine(n), client: connectTo(q.t, q.a, machine(n))}
	q.ports.set(listens, accepts)
	p.client.Open(90 * time.Second)
	mustCreate(p.client, p.znode(), znode.ModeEphemeral)
	time.Sleep(2 * time.Second)
	return p
}

// wantUnseen checks that each member's reason for missing a crash of p contains want. An empty want means
// that the crash would be noticed.
func (q *trio) wantUnseen(p *process, want string) {
	q.t.Helper()
	for _, s := range []*Server{q.a, q.b, q.c} {
		for _, x := range s.Sessions() {
			right := strings.Contains(x.Unseen, want) && (want != "" || x.Unseen == "")
			if x.ID == p.client.Session.SessionID && !right {
				q.t.Errorf("%s on %s: got %q, want %q", p.address, s.cfg.ID, x.Unseen, want)
			}
		}
	}
}

// A server that advertises a Service's address is checked at the port at its own address.
func TestServiceAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		q.ports.set("10.96.0.2:16020", accepts)
		dies := q.startNamed(2, "10.96.0.2:16020", "10.0.0.2:16020")
		lives := q.startNamed(3, "10.96.0.3:16020", "10.0.0.3:16020")
		q.wantUnseen(dies, "")
		q.ports.close("10.0.0.2:16020")
		dies.client.Close()
		lives.kill() // only its Service is affected
		q.wantListed(dies, 410*time.Millisecond, false)
		q.wantListed(lives, time.Minute, true)
	})
}

// A server that does not listen on the address of its connection is checked if its network is allowed, and is
// reported otherwise.
func TestSecondNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) { c.ProcessNetworks = []netip.Prefix{netip.MustParsePrefix("10.2.0.0/16")} })
		allowed := q.startNamed(2, "10.2.0.2:16020", "10.2.0.2:16020")
		other := q.startNamed(3, "10.3.0.3:16020", "10.3.0.3:16020")
		q.wantUnseen(allowed, "")
		q.wantUnseen(other, "it names itself 10.3.0.3 but connects from 10.0.0.3")
		if got := q.ports.connections(other.address); got > 0 {
			t.Errorf("got %d connections to a network that is not allowed, want none", got)
		}
		allowed.kill()
		q.wantListed(allowed, 410*time.Millisecond, false)
	})
}

// A server behind a NAT is not checked at another server's port on the gateway.
func TestSharedAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		behind := q.startNamed(2, "192.168.0.2:16020", "10.0.0.2:16020")
		gateway := q.start(q.b, 2)
		q.wantUnseen(behind, "a proxy or NAT")
		q.wantUnseen(gateway, "")
		gateway.kill()
		behind.client.Close()
		q.wantListed(gateway, time.Second, false)
		q.wantListed(behind, time.Minute, true)
	})
}

// Each member reports why it would not notice a crash, until the cause is fixed.
func TestUnseenCauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		refusing := startProcess(t, q.a, q.ports, 2, refuses, time.Hour)
		dropped := startProcess(t, q.a, q.ports, 3, silent, time.Hour)
		later := startProcess(t, q.a, q.ports, 4, accepts, time.Hour)
		q.wantUnseen(refusing, "10.0.0.2:16020: connection refused")
		q.wantUnseen(dropped, "10.0.0.3:16020 does not answer")
		q.ports.set(refusing.address, accepts)
		q.ports.set(later.address, silent)
		time.Sleep(65 * time.Second)
		q.wantUnseen(refusing, "")
		q.wantUnseen(later, "10.0.0.4:16020 does not answer")
	})
}

const (
	// unused is the port at which members look for a proxy on the second machine.
	unused = "10.0.0.2:4"
	// byProxy is part of the reason for which a crash behind a proxy is not noticed.
	byProxy = "a proxy accepts connections to 10.0.0.2"
)

// restartSidecar ends all connections of p for 8 s. It must keep its session.
func (q *trio) restartSidecar(p *process, resumeAt *Server) {
	q.t.Helper()
	was := q.ports.answer(p.address)
	q.ports.close(unused)
	p.kill()
	q.wantListed(p, 8*time.Second, true)
	q.ports.set(unused, accepts)
	q.ports.set(p.address, was)
	p.resume(resumeAt)
}

func (p *ports) answer(address string) portAnswer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.answers[address]
}

// A sidecar restarts again and again, while the session moves from member to member.
func TestSidecarRestarts(t *testing.T) {
	for _, port := range []portAnswer{accepts, hangsUp} {
		synctest.Test(t, func(t *testing.T) {
			q := openTrio(t, nil)
			q.ports.set(unused, accepts)
			p := startProcess(t, q.a, q.ports, 2, port, time.Hour)
			q.wantUnseen(p, byProxy)
			for n, s := range []*Server{q.b, q.c, q.a, q.b} {
				q.restartSidecar(p, s)
				time.Sleep(time.Duration(n) * 47 * time.Second)
			}
			q.wantUnseen(p, byProxy)
			direct := q.start(q.a, 3)
			direct.kill()
			q.wantListed(direct, 410*time.Millisecond, false)
		})
	}
}

// The sidecar is away when the members first probe, and one of them restarts while it is away again.
func TestSidecarIsAwayAtFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := startProcess(t, q.a, q.ports, 2, refuses, time.Hour)
		q.ports.set(unused, accepts)
		q.ports.set(p.address, accepts)
		time.Sleep(10 * time.Second)
		q.wantUnseen(p, byProxy)
		time.AfterFunc(time.Second, func() { _ = q.c.Close() })
		q.restartSidecar(p, q.a)
		q.c = q.open("c", nil)
		time.Sleep(2 * time.Second)
		q.restartSidecar(p, q.c)
	})
}

// A machine joins a mesh while its server runs, and leaves it again.
func TestSidecarComesAndGoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := startProcess(t, q.a, q.ports, 2, accepts, time.Hour)
		q.wantUnseen(p, "")
		q.ports.set(unused, accepts)
		time.Sleep(time.Minute) // until then the idle connections are direct, and would outlast the sidecar
		q.restartSidecar(p, q.a)
		time.Sleep(10 * time.Second)
		q.wantUnseen(p, byProxy)
		q.ports.close(unused)
		time.Sleep(2 * time.Minute)
		q.wantUnseen(p, "")
		p.kill()
		q.wantListed(p, 410*time.Millisecond, false)
	})
}

// fromOtherPort is a new connection from the second machine.
type fromOtherPort struct{ net.Conn }

func (fromOtherPort) RemoteAddr() net.Addr { return &net.TCPAddr{IP: machine(2), Port: 4712} }

// Members keep no idle connection to a program that closes those. A late sidecar matters when its session first passes
// through it.
func TestLateSidecarWithoutAnIdleConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := startProcess(t, q.a, q.ports, 2, hangsUp, time.Hour)
		q.ports.set(unused, accepts)
		was := p.client.Session
		p.client.Close()
		client, server := net.Pipe()
		q.b.hub.Serve(fromOtherPort{server}, conn.Plain)
		p.client = conntest.New(t, client)
		p.client.Handshake(proto.ConnectRequest{Timeout: was.Timeout, SessionID: was.SessionID, Password: was.Password})
		time.Sleep(2 * time.Second)
		q.restartSidecar(p, q.b)
	})
}

// A firewall rejects two members, so only the third sees the proxy. That member objects.
func TestOneMemberSeesTheProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, fromC := openSplitTrio(t)
		q.ports.set(unused, refuses)
		fromC.set(unused, accepts)
		p := q.start(q.a, 2)
		fromC.close(unused)
		fromC.close(p.address)
		p.kill()
		q.wantListed(p, time.Minute, true)
	})
}

// A member's own sidecar accepts all that the member dials, and answers its keep-alive probes. A server must
// not be called paused when it falls silent, nor crashed when that sidecar restarts.
func TestProxyInFrontOfTheMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openDatacenter(t, 0)
		q.ports.set(unused, accepts)
		time.Sleep(time.Minute)
		p := q.rs[0]
		q.wantShown(p, false, false, "")
		q.wantShown(q.rs[1], true, false, "")
		q.restartSidecar(p, q.a)
	})
}

// Without a proxy, a crash is known at once.
func TestRefusalAtTheUnusedPort(t *testing.T) {
	for _, age := range []time.Duration{600 * time.Millisecond, 5 * time.Second, 60700 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			q := openTrio(t, nil)
			p := &process{t: t, ports: q.ports, address: "10.0.0.2:16020", client: connectTo(t, q.a, machine(2))}
			q.ports.set(p.address, accepts)
			p.client.Open(time.Hour)
			mustCreate(p.client, p.znode(), znode.ModeEphemeral)
			time.Sleep(min(age, time.Minute))
			q.ports.set(unused, silent) // a probe that still hangs does not undo the last refusal
			time.Sleep(age - min(age, time.Minute))
			q.wantUnseen(p, "")
			p.kill()
			q.wantListed(p, 410*time.Millisecond, false)
		})
	}
}

// A firewall that drops packets may hide a sidecar. Detection begins when it admits the members, and ends again.
func TestFirewallAtTheUnusedPort(t *testing.T) {
	for _, port := range []portAnswer{accepts, hangsUp} {
		synctest.Test(t, func(t *testing.T) {
			q := openTrio(t, nil)
			q.ports.set(unused, silent)
			p := startProcess(t, q.a, q.ports, 2, port, time.Hour)
			restart := func() {
				q.wantUnseen(p, "admit hquorum to that port")
				p.kill()
				q.wantListed(p, 20*time.Second, true)
				q.ports.set(p.address, port)
				p.resume(q.a)
			}
			restart()
			q.ports.close(unused)
			time.Sleep(70 * time.Second)
			q.wantUnseen(p, "")
			if port == accepts {
				q.ports.set(unused, silent)
				time.Sleep(70 * time.Second)
				restart()
				q.ports.close(unused)
				time.Sleep(70 * time.Second)
			}
			p.kill()
			q.wantListed(p, 410*time.Millisecond, false)
		})
	}
}

// A process that dies before a member has reached its port leaves no proof: the port may never have been open.
func TestKilledBeforeItsPortWasReached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := startProcess(t, q.a, q.ports, 2, silent, time.Minute) // a network policy admits the members late
		q.ports.set(p.address, accepts)
		p.kill()
		q.wantListed(p, 50*time.Second, true)
		q.wantListed(p, 15*time.Second, false)
	})
}
