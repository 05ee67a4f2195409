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
	// regionServerTimeout is the region servers' session timeout. It is much longer than it takes to detect a crash.
	regionServerTimeout = 10 * time.Second
	rsPath              = "/hbase/rs"
)

// process is one run of a region server: a listening port, and a session with a znode that names the port.
type process struct {
	port        net.Listener // never accepted from; the kernel still completes connections
	path        string
	session     int64
	connectedAt time.Duration // when it connected; 0 while it waits for its first response on a connection

	crashedAt   time.Duration // 0 if it has not crashed
	closedSeq   judge.Seq     // where in the history its port was closed
	reused      bool          // the next process listened on the same port at once
	disruptions int           // how often it survived a lost connection or a pause
}

// disconnects records that a live process closes its connection. A quorum server probes the port only while the process
// is connected, so one that has not learned the port yet starts over when the process reconnects.
func (p *process) disconnects(now time.Duration) {
	p.disruptions++
	if now-p.connectedAt < portKnownAfter {
		p.connectedAt = 0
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
			c.runProcess(ctx, p)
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
			wire.Op{Code: wire.Create, Path: "/hbase", ACL: openACL},
			wire.Op{Code: wire.Create, Path: rsPath, ACL: openACL},
			wire.Op{Code: wire.Create, Path: p.path, ACL: openACL, Flags: 1})
		if ok && !a[2].Lost && (a[2].Err == wire.OK || a[2].Err == wire.NodeExists) {
			p.connectedAt = c.w.rec.Now()
			return true
		}
	}
	return false
}

// runProcess makes a process read its own znode and the list of region servers, and occasionally disconnect
// or pause. It returns when the process crashes, stops cleanly, or finds that it was declared dead.
func (c *client) runProcess(ctx context.Context, p *process) {
	c.w.mu.Lock()
	c.w.processes = append(c.w.processes, p)
	c.w.mu.Unlock()
	for ; ; _ = timeouts.Sleep(ctx, 100*time.Millisecond) {
		a, ok := c.CallAs(ctx, p.session,
			wire.Op{Code: wire.Exists, Path: p.path, Watch: true},
			wire.Op{Code: wire.GetChildren2, Path: rsPath, Watch: true})
		what, rest, ended := 0, time.Duration(0), false
		c.Set(func() {
			what, rest = c.Rand.IntN(200), time.Duration(c.Rand.Int64N(int64(3*time.Second)))
			ended = c.Session != p.session
		})
		answered := ok && !a[0].Lost
		if answered && p.connectedAt == 0 {
			p.connectedAt = c.w.rec.Now()
		}
		switch {
		case ctx.Err() != nil:
			c.stopCleanly(c.w.ctx, p)
			return
		case ended || ok && a[0].Err == wire.NoNode:
			return
		case !answered:
			p.connectedAt = 0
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
			p.disruptions++
			c.Set(func() { c.Frozen = true })
			_ = timeouts.Sleep(ctx, rest)
			c.Set(func() { c.Frozen = false })
		case what < 11:
			p.reused = what == 6
			p.crashedAt = c.closePort(p)
			c.HangUp()
			c.Abandon()
			return
		case what < 12:
			c.stopCleanly(ctx, p)
			return
		}
	}
}

// closePort closes the port of a process, and returns the time.
func (c *client) closePort(p *process) (now time.Duration) {
	c.w.rec.Do(func(seq judge.Seq, at time.Duration) {
		now, p.closedSeq = at, seq
		c.w.rec.History().Closed[p.session] = at
	})
	_ = p.port.Close()
	return now
}

// stopCleanly stops a process cleanly. As in HBase, its port closes first.
func (c *client) stopCleanly(ctx context.Context, p *process) {
	c.closePort(p)
	c.CallAs(ctx, p.session, wire.Op{Code: wire.Delete, Path: p.path, Version: -1}, wire.Op{Code: wire.CloseSession})
	c.Abandon()
}
