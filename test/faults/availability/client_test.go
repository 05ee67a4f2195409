//go:build linux

package availability

import (
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
)

// client is a recorded client that may be pinned to one server.
type client struct {
	*recorded.Client
	w    *world
	home int // the index of the server that it is pinned to, or -1
}

func (w *world) newClient(name string, home int, rng *rand.Rand, timeout time.Duration) *client {
	c := &client{w: w, home: home, Client: &recorded.Client{Name: name, Rec: w.rec, Rand: rng, Timeout: timeout}}
	c.ReconnectDelay = func() time.Duration { return time.Duration(20+rng.IntN(200)) * time.Millisecond }
	c.PingInterval = func() time.Duration { return timeout / 4 }
	c.Dial = func(context.Context) (net.Conn, *judge.Conn, error) {
		n := home
		if n < 0 {
			c.Set(func() { n = rng.IntN(len(w.servers)) })
		}
		s := w.servers[n]
		address := s.addr
		if w.proxied {
			address = s.front.Addr()
		}
		socket, err := net.DialTimeout("tcp", address, time.Second)
		return socket, &judge.Conn{Client: name, Server: s.incarnation()}, err
	}
	return c
}

// writes reports whether the client is of a kind that writes continuously.
func (c *client) writes() bool { return strings.ContainsAny(c.Name[:1], "prw") }
