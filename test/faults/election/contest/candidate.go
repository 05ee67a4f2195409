package contest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// candidate lives one life after the other.
type candidate struct {
	a    *Arena
	host string
	port int
	live func(ctx context.Context, b *body)

	mu    sync.Mutex
	rng   *rand.Rand
	lives int
	now   *body // nil: between two lives
}

// body is what a life has that faults can reach.
type body struct {
	c      *candidate
	server payload.ServerName
	net    *network

	ctx    context.Context // ends when it is killed
	kill   context.CancelFunc
	orders chan struct{} // size 1: give up the office

	mu      sync.Mutex
	life    *judge.Life // nil: no session yet
	waiting bool
	office  bool
}

func (b *body) set(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

func (b *body) session() (l *judge.Life, waiting, office bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.life, b.waiting, b.office
}

// born says that there is a session.
func (b *body) born(session int64, queues, java bool) *judge.Life {
	l := b.c.a.rec.born(judge.Life{
		Name: b.server.String(), Address: fmt.Sprintf("%s:%d", b.server.Host, b.server.Port), Session: session, Queues: queues, Java: java,
	})
	b.set(func() { b.life = l })
	return l
}

// dice picks a number below n.
func (c *candidate) dice(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rng.IntN(n)
}

// span is a random time up to most.
func (c *candidate) span(most time.Duration) time.Duration {
	return time.Duration(c.dice(int(most/time.Microsecond))) * time.Microsecond
}

func (c *candidate) run(ctx context.Context) {
	for ctx.Err() == nil {
		c.mu.Lock()
		c.lives++
		if c.rng.IntN(2) == 0 { // else it succeeds itself at the same address
			c.port = 16000 + c.lives
		}
		server := payload.ServerName{Host: c.host, Port: uint16(c.port), StartCode: int64(1000 + c.lives)}
		rng := rand.New(rand.NewPCG(c.rng.Uint64(), c.rng.Uint64()))
		alive, kill := context.WithCancel(ctx)
		b := &body{c: c, server: server, net: c.a.network(rng), ctx: alive, kill: kill, orders: make(chan struct{}, 1)}
		c.now = b
		c.mu.Unlock()

		c.live(ctx, b)

		kill()
		c.mu.Lock()
		c.now = nil
		c.mu.Unlock()
		switch c.dice(4) {
		case 0, 1:
			_ = timeouts.Sleep(ctx, c.span(c.a.o.Timeout/20))
		case 2:
			_ = timeouts.Sleep(ctx, c.span(c.a.o.Timeout/2))
		default:
			_ = timeouts.Sleep(ctx, c.span(3*c.a.o.Timeout/2))
		}
	}
}

func (c *candidate) body() *body {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

// killed ends the life as kill -9 does: nothing that it still does is seen.
func (b *body) killed() {
	l, _, _ := b.session()
	if l != nil {
		b.c.a.rec.mark(&l.Killed)
	}
	b.net.kill()
	b.kill()
}

// paused holds the candidate's network for a time d.
func (b *body) paused(d time.Duration) {
	l, _, _ := b.session()
	if l != nil && d > b.c.a.o.Timeout {
		b.c.a.rec.mark(&l.Paused)
	}
	b.net.freeze()
	b.c.a.later(d, b.net.unfreeze)
}

// quit asks for the office to be given up.
func (b *body) quit() {
	select {
	case b.orders <- struct{}{}:
	default:
	}
}
