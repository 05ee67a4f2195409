//go:build linux

package availability

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	regionServers = 5
	// patient is the region servers' session timeout. It is much longer than it takes to detect a crash.
	patient = 10 * time.Second
	rsPath  = "/hbase/rs"
)

// process is one life of a region server: a listening port, and a session with a znode that names the port.
type process struct {
	port    net.Listener // never accepted from; the kernel still completes connections
	path    string
	session int64
	served  time.Duration // since when it has been connected; 0: it waits for its next answer

	crashed time.Duration // 0 if it has not crashed
	closed  judge.Seq     // where in the history its port was closed
	reused  bool          // the next process listened on the same port at once
	shaken  int           // how often it survived a lost connection or a pause
}

// disconnects records that a live process closes its connection. A server connects to the port only while the
// process has a connection, so a server that has not learned the port yet starts over when the process is back.
func (p *process) disconnects(now time.Duration) {
	p.shaken++
	if now-p.served < known {
		p.served = 0
	}
}

// regionServer runs one process after another until ctx ends.
func (c *client) regionServer(ctx context.Context) {
	address := ""
	for ctx.Err() == nil {
		if address == "" {
			port, err := peer.FreePort()
			if err != nil {
				c.w.fail(err)
				return
			}
			address = fmt.Sprintf("%s:%d", c.w.lab.IP, port)
		}
		listener, err := net.Listen("tcp", address)
		if err != nil {
			c.w.fail(err)
			return
		}
		p := &process{port: listener}
		if c.register(ctx, p) {
			c.live(ctx, p)
		}
		_ = listener.Close()
		if address = ""; p.reused {
			address = listener.Addr().String()
		}
	}
	c.Set(func() { c.Away = true })
	c.Abandon()
}

// register creates the znode of a process.
func (c *client) register(ctx context.Context, p *process) bool {
	host, port, _ := net.SplitHostPort(p.port.Addr().String())
	p.path = fmt.Sprintf("%s/%s,%s,%d", rsPath, host, port, time.Now().UnixMilli())
	for ; ctx.Err() == nil; _ = timeouts.Sleep(ctx, 50*time.Millisecond) {
		c.Set(func() { p.session = c.Session })
		if p.session == 0 {
			continue
		}
		a, ok := c.CallAs(ctx, p.session,
			wire.Op{Code: wire.Create, Path: "/hbase", ACL: openACL}, wire.Op{Code: wire.Create, Path: rsPath, ACL: openACL},
			wire.Op{Code: wire.Create, Path: p.path, ACL: openACL, Flags: 1})
		if ok && !a[2].Lost && (a[2].Err == wire.OK || a[2].Err == wire.NodeExists) {
			p.served = c.w.rec.Now()
			return true
		}
	}
	return false
}

// live makes a process read its own znode and the list of region servers, and occasionally disconnect
// or pause. It returns when the process crashes, stops cleanly, or finds that it was declared dead.
func (c *client) live(ctx context.Context, p *process) {
	c.w.mu.Lock()
	c.w.processes = append(c.w.processes, p)
	c.w.mu.Unlock()
	for ; ; _ = timeouts.Sleep(ctx, 100*time.Millisecond) {
		a, ok := c.CallAs(ctx, p.session, wire.Op{Code: wire.Exists, Path: p.path, Watch: true}, wire.Op{Code: wire.GetChildren2, Path: rsPath, Watch: true})
		what, rest, ended := 0, time.Duration(0), false
		c.Set(func() {
			what, rest, ended = c.Rand.IntN(200), time.Duration(c.Rand.Int64N(int64(3*time.Second))), c.Session != p.session
		})
		answered := ok && !a[0].Lost
		if answered && p.served == 0 {
			p.served = c.w.rec.Now()
		}
		switch {
		case ctx.Err() != nil:
			c.retire(c.w.ctx, p)
			return
		case ended || ok && a[0].Err == wire.NoNode:
			return
		case !answered:
			p.served = 0
		case what < 2:
			p.disconnects(c.w.rec.Now())
			c.Drop()
		case what < 4:
			p.disconnects(c.w.rec.Now())
			c.Set(func() { c.Away = true })
			c.HangUp()
			_ = timeouts.Sleep(ctx, rest)
			c.Set(func() { c.Away = false })
		case what < 6:
			p.shaken++
			c.Set(func() { c.Frozen = true })
			_ = timeouts.Sleep(ctx, rest)
			c.Set(func() { c.Frozen = false })
		case what < 11:
			p.reused = what == 6
			p.crashed = c.close(p)
			c.HangUp()
			c.Abandon()
			return
		case what < 12:
			c.retire(ctx, p)
			return
		}
	}
}

// close closes the port of a process, and returns the time.
func (c *client) close(p *process) (now time.Duration) {
	c.w.rec.Do(func(seq judge.Seq, at time.Duration) {
		now, p.closed = at, seq
		c.w.rec.History().Closed[p.session] = at
	})
	_ = p.port.Close()
	return now
}

// retire stops a process cleanly. As in HBase, its port closes first.
func (c *client) retire(ctx context.Context, p *process) {
	c.close(p)
	c.CallAs(ctx, p.session, wire.Op{Code: wire.Delete, Path: p.path, Version: -1}, wire.Op{Code: wire.CloseSession})
	c.Abandon()
}
