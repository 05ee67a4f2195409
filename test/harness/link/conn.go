package link

import (
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

const (
	pieceSize = 16 << 10
	// queue is how many pieces are on their way in one direction; who sends more waits, as for a full window.
	queue = 256
	// trickle is how many bytes go at once where there is a rate.
	trickle = 64
)

// conn is one connection through a Link.
type conn struct {
	link   *Link
	client *net.TCPConn

	mu     sync.Mutex
	server *net.TCPConn
	ended  bool
	done   chan struct{} // closed with ended
}

// piece is what was read at once.
type piece struct {
	at    time.Time
	bytes []byte
}

// reset ends both sides with an RST.
func (c *conn) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return
	}
	c.ended = true
	close(c.done)
	for _, side := range []*net.TCPConn{c.client, c.server} {
		if side != nil {
			_ = side.SetLinger(0) // else it ends with a FIN
			_ = side.Close()
		}
	}
}

// hang keeps the client waiting until it goes, or the Link does.
func (c *conn) hang() {
	defer c.link.forget(c)
	defer c.reset()
	_, _ = io.Copy(io.Discard, c.client)
}

func (c *conn) run(target string) {
	defer c.link.forget(c)
	defer c.reset()
	server, err := net.DialTimeout("tcp", target, 5*time.Second)
	if err != nil {
		return // the client is reset, as if nobody listened
	}
	c.mu.Lock()
	c.server = server.(*net.TCPConn)
	ended := c.ended
	c.mu.Unlock()
	if ended {
		_ = server.Close()
		return
	}
	var pumps sync.WaitGroup
	pumps.Go(func() { c.pump(c.client, c.server, true) })
	pumps.Go(func() { c.pump(c.server, c.client, false) })
	pumps.Wait()
}

// pump brings what from sends to to, as the rule says, until one of them ends.
func (c *conn) pump(from, to *net.TCPConn, up bool) {
	pieces := make(chan piece, queue)
	var reading sync.WaitGroup
	reading.Go(func() { c.read(from, pieces) })
	defer reading.Wait()
	for p := range pieces {
		if !c.deliver(p, to, up) {
			c.reset()
			return
		}
	}
	_ = to.CloseWrite() // what the other side still sends goes through
}

func (c *conn) read(from *net.TCPConn, pieces chan<- piece) {
	defer close(pieces)
	for {
		b := make([]byte, pieceSize)
		n, err := from.Read(b)
		if n > 0 {
			select {
			case pieces <- piece{time.Now(), b[:n]}:
			case <-c.done:
				return
			}
		}
		if err != nil {
			if err != io.EOF {
				c.reset()
			}
			return
		}
	}
}

// deliver writes one piece when the rule lets it pass.
func (c *conn) deliver(p piece, to *net.TCPConn, up bool) bool {
	bitten := false
	for len(p.bytes) > 0 {
		rule, changed := c.link.now()
		way := rule.Down
		if up {
			way = rule.Up
		}
		if way.bites() && !bitten {
			bitten = true
			c.link.bites.Add(1)
		}
		pause, n := time.Duration(0), len(p.bytes)
		switch {
		case way.Cut:
			if !c.wait(changed, 0) {
				return false
			}
			continue
		case way.Rate > 0:
			n = min(n, trickle)
			pause = time.Duration(n) * time.Second / time.Duration(way.Rate)
		case way.Delay > 0:
			pause = time.Until(p.at.Add(way.Delay + jitter(way.Jitter)))
		}
		if pause > 0 && !c.wait(nil, pause) {
			return false
		}
		if _, err := to.Write(p.bytes[:n]); err != nil {
			return false
		}
		p.bytes = p.bytes[n:]
	}
	return true
}

func jitter(most time.Duration) time.Duration {
	if most <= 0 {
		return 0
	}
	return time.Duration(rand.Int64N(2*int64(most))) - most
}

// wait waits for a change or a while, and reports whether the connection still is one.
func (c *conn) wait(changed <-chan struct{}, pause time.Duration) bool {
	var over <-chan time.Time
	if pause > 0 {
		timer := time.NewTimer(pause)
		defer timer.Stop()
		over = timer.C
	}
	select {
	case <-changed:
	case <-over:
	case <-c.done:
		return false
	}
	return true
}
