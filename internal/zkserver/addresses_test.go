package zkserver

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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

// A server that advertises a Service's address is judged by the port at its own address.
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

// A server that does not listen on the address of its connection is judged if its network is allowed, and is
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

// A server behind a NAT is not judged by another server's port on the gateway.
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
