//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// The session timeouts of the clients in a cell of the table.
const (
	hungTimeout    = 20 * time.Second
	crashedTimeout = 10 * time.Second
	masterTimeout  = 40 * time.Second
)

// startLightLoad starts enough writers, watchers and lock holders for the consistency checks, but too few to slow a
// quorum down.
func (w *world) startLightLoad() {
	for i := range w.servers {
		w.addClient(fmt.Sprint("w", i), i, func(c *client, ctx context.Context) { c.writer(ctx, 4*pace) })
	}
	for i := range 2 {
		w.addClient(fmt.Sprint("e", i), -1, func(c *client, ctx context.Context) { c.elector(ctx, 4*pace) })
	}
}

// checkLightLoad reads the final tree on each server, stops the clients, and checks the responses that they received.
func (w *world) checkLightLoad() error {
	if name := w.unserved(waitLimit); name != "" {
		return fmt.Errorf("client %s is not served after the trouble", name)
	}
	w.stop()
	w.working.Wait()
	w.readRegisters()
	w.close()
	var out Result
	for _, v := range w.checkClients(&out) {
		w.fail(fmt.Errorf("%s: %s", v.Property, v.Text))
	}
	if out.Invalid != "" {
		w.fail(errors.New(out.Invalid))
	}
	return w.failure()
}

// elect makes a Go master active. The master knows all servers, and tries the one with the index home first.
func (w *world) elect(home int) (*election.Term, error) {
	port, err := net.Listen("tcp", w.lab.IP+":0") // without it, the master would seem to have crashed
	if err != nil {
		return nil, err
	}
	peer.EndWith(w.t, port.Close)
	name, err := payload.ParseServerName(strings.Replace(port.Addr().String(), ":", ",", 1) + ",1")
	if err != nil {
		return nil, err
	}
	var attempts atomic.Int64
	dial := func(ctx context.Context) (net.Conn, error) {
		next := w.servers[(home+int(attempts.Add(1))-1)%len(w.servers)]
		return new(net.Dialer).DialContext(ctx, "tcp", next.addr)
	}
	session, err := quorum.Connect(w.ctx, quorum.Options{Dial: dial, Timeout: masterTimeout})
	if err != nil {
		return nil, err
	}
	w.t.Cleanup(func() { session.Close() })
	candidate, err := election.New(election.Options{Client: session, Server: name})
	if err != nil {
		return nil, err
	}
	w.t.Cleanup(func() { candidate.Close() })
	return candidate.Campaign(w.ctx)
}

// silentSession is the session of a client that has hung or crashed.
type silentSession struct {
	timeout time.Duration
	since   time.Time
	overdue time.Duration // how long it has outlived its timeout
}

// startSilentClients makes one client hang and another one crash, on each server. ended waits until their ephemeral
// znodes are gone.
func (w *world) startSilentClients() (ended func() []silentSession, err error) {
	var due sync.Map // of silentSession, by the name of the znode
	for _, s := range w.servers {
		for _, timeout := range []time.Duration{hungTimeout, crashedTimeout} {
			c := w.newClient(fmt.Sprint("silent-", s.name, "-", timeout), s.index, w.newRand(), timeout)
			w.connected.Go(func() { c.Run(w.ctx) })
			w.await(waitLimit, c.Idle)
			due.Store(c.Name, silentSession{timeout: timeout, since: time.Now()})
			got, ok := c.Call(w.ctx, wire.Op{Code: wire.Create, Path: "/" + c.Name, ACL: openACL, Flags: 1})
			if !ok || got[0].Lost || got[0].Err != wire.OK {
				return nil, fmt.Errorf("%s cannot create its znode: %v", c.Name, got)
			}
			c.Set(func() { c.Frozen, c.Away = true, true })
			if timeout == crashedTimeout {
				c.HangUp()
			}
		}
	}
	late := make(chan silentSession, 2*len(w.servers))
	for _, s := range w.servers {
		w.addClient("o"+s.name, s.index, func(c *client, ctx context.Context) { c.watchExpiries(ctx, &due, late) })
	}
	return func() (all []silentSession) {
		for range cap(late) {
			select {
			case s := <-late:
				all = append(all, s)
			case <-time.After(waitLimit):
				w.fail(errors.New("a silent session has not ended, even after the repair"))
				return append(all, silentSession{overdue: waitLimit})
			}
		}
		return all
	}, nil
}

// watchExpiries removes each znode from due once it is gone, and sends to late how long its session outlived its
// timeout.
func (c *client) watchExpiries(ctx context.Context, due *sync.Map, late chan<- silentSession) {
	for timeouts.Sleep(ctx, 250*ms) == nil {
		got, ok := c.Call(ctx, wire.Op{Code: wire.GetChildren, Path: "/"})
		for name, entry := range due.Range {
			if !ok || got[0].Lost || got[0].Err != wire.OK || slices.Contains(got[0].Reply.Children, name.(string)) {
				continue
			}
			first, s := due.CompareAndDelete(name, entry), entry.(silentSession)
			s.overdue = time.Since(s.since) - s.timeout
			if first {
				late <- s
			}
			if s.overdue < 0 {
				c.w.fail(fmt.Errorf("the session of %s has ended %v early", name, -s.overdue))
			}
		}
	}
}
