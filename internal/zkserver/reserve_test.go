package zkserver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
)

// admits reports whether s accepts a connect request from the nth machine.
func admits(t *testing.T, s *Server, n int, request proto.ConnectRequest) bool {
	got, answered := connectTo(t, s, machine(n)).Handshake(request)
	return answered && got.SessionID != 0
}

// leak opens sessions from the nth machine until s refuses one.
func leak(t *testing.T, s *Server, n int) {
	synctest.Wait()
	for admits(t, s, n, proto.ConnectRequest{Timeout: 3_600_000}) {
		time.Sleep(time.Millisecond)
	}
}

func (p *process) resumption() proto.ConnectRequest {
	s := p.client.Session
	return proto.ConnectRequest{Timeout: s.Timeout, SessionID: s.SessionID, Password: s.Password}
}

// A server can resume its session at any member, beyond every connection limit. No other client can.
func TestReserveAdmitsOnlyServersBeyondTheLimits(t *testing.T) {
	for name, limit := range map[string]func(*Config){
		"from one address": func(c *Config) { c.MaxClientCnxns = 5 },
		"in all":           func(c *Config) { c.MaxCnxns = 5 },
		"at a time":        func(c *Config) { c.Throttle.Connections = conn.Rate{Tokens: 5, FillTime: time.Hour} },
		"detection is off": func(c *Config) { c.MaxClientCnxns, c.NoCrashDetection = 5, true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, limit)
				p := q.start(q.a, 2)
				plain := &process{client: connectTo(t, q.a, p.machine)}
				plain.client.Open(time.Hour)
				plain.client.Close()
				for _, s := range []*Server{q.a, q.c} {
					p.client.Close()
					leak(t, s, 2)
					forged := p.resumption()
					forged.Password = make([]byte, 16)
					if admits(t, s, 2, forged) || admits(t, s, 2, plain.resumption()) {
						t.Errorf("%s has let in another client beyond its limit, want only servers", s.cfg.ID)
					}
					for range 200 { // these never identify themselves
						connectTo(t, s, p.machine)
					}
					p.resume(s)
					if time.Sleep(15 * time.Second); !exists(p.client, p.znode()) || s.hub.Len() > 7 {
						t.Errorf("%s has %d connections, want 7 at most, with the server's", s.cfg.ID, s.hub.Len())
					}
				}
			})
		})
	}
}

// If the reserve is full, a server loses its session, and the limit is named.
func TestReserveIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) { c.MaxClientCnxns = 10 })
		var all []*process
		for i := range 9 {
			address := fmt.Sprint("10.0.0.2:", 16020+i)
			all = append(all, q.startNamed(2, address, address))
		}
		hangs := q.start(q.a, 3)
		leak(t, q.c, 2)
		for _, p := range all {
			p.client.Close()
		}
		for _, p := range all[:8] {
			p.resume(q.c)
		}
		if time.Sleep(3 * time.Second); admits(t, q.c, 2, all[8].resumption()) {
			t.Error("a ninth server was let in beyond the limit, want eight at most")
		}
		time.Sleep(2 * time.Minute)
		got := map[string]string{}
		for _, d := range known(q.b) {
			got[d.Path.Name()] = q.b.Corrected(d).Limit
		}
		if len(got) != 10 || got[all[8].address] != "max-client-cnxns" || got[all[0].address]+got[hangs.address] != "" {
			t.Errorf("got the limits %v, want max-client-cnxns for %s alone", got, all[8].address)
		}
	})
}
