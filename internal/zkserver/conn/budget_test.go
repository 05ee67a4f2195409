package conn

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

const (
	testQueued = 1 << 20
	testBudget = budgetClients * testQueued
	eventBytes = 10_000
)

// notify sends the n-th event to each connection.
func (r *outRig) notify(n int, to ...*Conn) {
	for _, c := range to {
		c.queue(appendNumber(c.out.lock(), 'w', n, eventBytes))
	}
	r.hub.o.Outbox.Flush()
	synctest.Wait()
}

// pipes returns n connections, and the ends of their clients.
func (r *outRig) pipes(n int) (conns []*Conn, clients []net.Conn) {
	for range n {
		c, client := r.pipe()
		conns, clients = append(conns, c), append(clients, client)
	}
	return conns, clients
}

// connected counts the connections that are open. The others must have been cut for not reading.
func (r *outRig) connected(all []*Conn) (n int) {
	r.Helper()
	for _, c := range all {
		if c.ctx.Err() == nil {
			n++
		} else if !errors.Is(c.why, errSlowReader) {
			r.Errorf("a connection has ended with %v; want %v", c.why, errSlowReader)
		}
	}
	return n
}

func TestClientsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const events, late = testQueued / eventBytes * 3 / 4, 20 // no client exceeds its own limit
		r := newOutRig(t, testQueued)
		deaf, _ := r.pipes(20)
		behind, behindClient := r.pipe()
		prompt, promptClient := r.pipe()
		read := make(chan error)
		go func() { read <- expect(promptClient, map[byte]int{'w': events}, func() {}) }()
		for n := range events {
			r.notify(n, append(deaf, prompt)...)
			if n >= events-late {
				r.notify(n-(events-late), behind)
			}
			if held := r.connected(deaf) * ((n+1)*eventBytes - backlogStep); held > testBudget {
				t.Fatalf("%d bytes wait after event %d; want at most %d", held, n, testBudget)
			}
		}
		if got := r.connected(deaf); got != 5 {
			t.Errorf("%d clients that do not read are left; want the 5 that fit", got)
		}
		if err := errors.Join(<-read, expect(behindClient, map[byte]int{'w': late}, func() {})); err != nil {
			t.Errorf("the clients that are less behind got %v; want all their events", err)
		}
		for _, c := range deaf {
			c.abort(errSlowReader)
		}
		if synctest.Wait(); r.hub.budget.total != 0 || len(r.hub.budget.backlogs) != 0 {
			t.Errorf("the budget has %d bytes in %v; want nothing", r.hub.budget.total, r.hub.budget.backlogs)
		}
	})
}

// Large replies count, too, but clients that are reading them may exceed the budget together.
func TestLargeRepliesAndTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = testQueued - 100
		r := newOutRig(t, testQueued)
		reply := func(to []*Conn) {
			for _, c := range to {
				c.out.unlock(appendNumber(c.out.lock(), 'r', 0, size))
				go func() { _ = c.out.flush() }() // it fails when the connection ends
			}
			synctest.Wait()
		}
		slow, clients := r.pipes(8)
		deaf, _ := r.pipes(8)
		reply(slow)
		reply(deaf)
		for range 3 {
			time.Sleep(stalledAfter / 2)
			for _, client := range clients {
				if _, err := client.Read(make([]byte, waitChunk)); err != nil {
					t.Fatal(err)
				}
			}
			synctest.Wait()
		}
		next, _ := r.pipes(1)
		reply(next)
		if s, d := r.connected(slow), r.connected(deaf); s != len(slow) || d != 0 {
			t.Errorf("%d slow and %d deaf clients are left; want %d and 0", s, d, len(slow))
		}
	})
}
