package crash

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file maintains the idle connection to the port of each process. Nothing is sent on it, so a firewall has no
// occasion to reset it, and its end is evidence that the process has closed it or died.

// idleConnState is the state of the idle connection to the port of a process.
type idleConnState int

const (
	// idleConnNone means that there is no idle connection, which proves nothing.
	idleConnNone idleConnState = iota
	// idleConnOpen means that the process is alive, or that its machine is unreachable.
	idleConnOpen
	// idleConnBroken means that the other side ended the connection, and that the port has accepted no connection
	// since.
	idleConnBroken
)

const (
	// idleConnRenewInterval is how long an idle connection is kept before it is replaced. A NAT or a firewall forgets a
	// connection that is idle for a few minutes.
	idleConnRenewInterval = time.Minute
	// socketCloseDelay is the time allowed for the kernel to close the other sockets of a dying process.
	socketCloseDelay = 100 * time.Millisecond
	// maxDroppedIdleConns is how many consecutive connections a live process must close to show that it closes idle
	// connections.
	maxDroppedIdleConns = 2
	// minIdleLimit is how long a process must keep an idle connection for it to be worth replacing all the time.
	minIdleLimit = 3 * time.Second
)

// maintainIdleConn keeps an idle connection to a port of p until ctx ends, or until it is clear that the process closes
// idle connections too soon. If it closes them only after a while, as HBase does where it requires TLS, the connection
// is renewed before that happens.
func (d *Detector) maintainIdleConn(ctx context.Context, p *process, to port) {
	var conn net.Conn // nil if there is none
	defer func() { closeConn(conn) }()
	var opened time.Time
	var lasted, idleLimit time.Duration // idleLimit is 0 unless the process closes idle connections
	for dropped, justEnded := 0, false; ctx.Err() == nil; {
		next, err := d.dial(ctx, to)
		d.setFailure(p, err)
		d.updateClosedPeriod(p, err)
		switch {
		case err == nil && dropped == maxDroppedIdleConns && lasted < minIdleLimit:
			closeConn(next)
			d.setIdleConnState(p, idleConnNone)
			return
		case err == nil:
			if dropped == maxDroppedIdleConns {
				dropped, idleLimit = 0, min(lasted, idleConnRenewInterval)
			}
			if conn != nil {
				d.forgetProxy(p, opened)
			}
			closeConn(conn)
			conn, opened = next, time.Now()
			d.checkForProxy(ctx, p, to)
			d.setIdleConnState(p, idleConnOpen)
		case justEnded && refused(err):
			d.setIdleConnState(p, idleConnBroken)
			signal(p.idleConnBroke)
			signal(d.wake)
		}
		var orderly bool
		justEnded, orderly = awaitIdleConnEnd(ctx, conn, cmp.Or(idleLimit*2/3, idleConnRenewInterval))
		if justEnded {
			d.markAlive(p.id, time.Now())
			closeConn(conn)
			conn, lasted, dropped = nil, time.Since(opened), dropped+1
			// A live process closes a connection that was not renewed in time. If the renewal was refused, a firewall
			// did that.
			justEnded = idleLimit == 0 || lasted < idleLimit*5/6
			if justEnded || !refused(err) {
				d.setIdleConnState(p, idleConnNone)
			}
			if justEnded && orderly {
				d.setClosedPeriod(p, closedPeriod{from: time.Now(), until: time.Now()})
			}
			_ = timeouts.Sleep(ctx, socketCloseDelay)
			continue
		}
		switch {
		case conn != nil:
		case dropped > 0: // the connection has only just ended, and the address may be about to vanish
			_ = timeouts.Sleep(ctx, retryDelay)
		default:
			_ = timeouts.Sleep(ctx, maxProbeInterval)
		}
		dropped = 0
	}
}

// awaitIdleConnEnd waits for at most limit, and reports whether the other side ended conn, which may be nil. orderly
// means that it was closed cleanly, not reset.
func awaitIdleConnEnd(ctx context.Context, conn net.Conn, limit time.Duration) (ended, orderly bool) {
	if conn == nil {
		return false, false
	}
	defer context.AfterFunc(ctx, func() { closeConn(conn) })()
	_ = conn.SetReadDeadline(time.Now().Add(limit)) // if this fails, so does the read
	_, err := io.Copy(io.Discard, conn)
	return ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded), err == nil
}

func closeConn(conn net.Conn) {
	if conn != nil {
		_ = conn.Close()
	}
}

// markAlive records that the process that owns a session was still alive at the given time.
func (d *Detector) markAlive(id znode.SessionID, until time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.processes[id]; p != nil && until.After(p.lastAliveAt) {
		p.lastAliveAt = until
	}
}

func (d *Detector) setIdleConnState(p *process, state idleConnState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.idleConn = state
}

// closedPeriodSlack is the time that may pass between a busy server noticing the ends of two connections that a dying
// process has closed together.
const closedPeriodSlack = time.Second

// closedPeriod is the period in which a process is known to have had its port closed. It begins when the process closes
// the idle connection cleanly, and lasts while the port refuses connections. A reset does not begin such a period,
// because a middlebox may have sent it. The zero value means that there is none.
type closedPeriod struct{ from, until time.Time }

// covers reports whether the client ended its session's connection during c. Only then does a port that no longer
// answers mean death: a live process may close either connection, but has no reason to close both at once.
func (c closedPeriod) covers(e disconnect) bool {
	return !e.at.IsZero() && e.at.After(c.from.Add(-closedPeriodSlack)) && e.at.Before(c.until.Add(closedPeriodSlack))
}

// probeTimeout returns how long a probe waits for the port of p. Once an attempt has timed out on a port that is known
// to be closed, further attempts are short, because each delays the verdict.
func (p *process) probeTimeout() time.Duration {
	if !p.closedPeriod.from.IsZero() && p.failure.err != nil && !refused(p.failure.err) {
		return probeInterval
	}
	return connectTimeout
}

func (d *Detector) setClosedPeriod(p *process, c closedPeriod) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.closedPeriod = c
}

// updateClosedPeriod applies the result of an attempt to open an idle connection. A refusal counts until the next
// attempt.
func (d *Detector) updateClosedPeriod(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case err == nil:
		p.closedPeriod = closedPeriod{}
	case refused(err) && !p.closedPeriod.from.IsZero():
		p.closedPeriod.until = time.Now().Add(maxProbeInterval)
	}
}
