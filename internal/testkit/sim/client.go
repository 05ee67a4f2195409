package sim

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
)

// newClient returns a client that connects to random servers, and may authenticate.
func (w *world) newClient(i int) *recorded.Client {
	c := &recorded.Client{
		Name: fmt.Sprintf("c%d", i+1), Rec: w.rec.Recorder, Rand: w.split(), Meddle: w.meddle,
		Timeout: time.Duration(2000+w.rng.IntN(4000)) * time.Millisecond,
	}
	pinned := w.o.Aside && i == 1
	if pinned { // it must outlast the stalls of its server
		c.Timeout = 6 * time.Second
	}
	digest := ""
	if i == 0 || w.rng.IntN(3) == 0 {
		c.Auth, digest = user, digestOf(user)
	}
	c.Rest = func() time.Duration { return latency(c.Rand, 200*time.Millisecond) }
	if w.o.Slow && w.rng.IntN(2) == 0 { // the others give up long before their server
		c.Timeout *= 5
	}
	c.Beat = func() time.Duration { return c.Timeout/3 - latency(c.Rand, 50*time.Millisecond) }
	last := -1
	c.Dial = func(context.Context) (_ net.Conn, log *judge.Conn, err error) {
		var l *link
		c.Set(func() {
			next := c.Rand.IntN(len(w.servers))
			if w.o.Lasting && next == last { // like ZooKeeper's client, it does not retry a server that has just failed
				next = (next + 1) % len(w.servers)
			}
			last = next
			s := w.servers[next]
			if pinned {
				s = w.servers[0]
			}
			l = newLink(c.Rand, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1024 + c.Rand.IntN(60000)})
			log = &judge.Conn{Client: c.Name, Digest: digest}
			log.Server, err = s.connect(l)
		})
		return socket{&l.client, l}, log, err
	}
	return c
}

// socket is a client's end of a link. Close cuts the link.
type socket struct {
	*end
	link *link
}

// Close implements net.Conn.
func (s socket) Close() error {
	s.link.cut()
	return nil
}
