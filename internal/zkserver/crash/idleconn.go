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

// lineState is the state of the line, the idle connection to the port of a process.
type lineState int

const (
	// noLine means that there is no line, which proves nothing.
	noLine lineState = iota
	// lineOpen means that the process is alive, or that its machine is unreachable.
	lineOpen
	// lineBroken means that the other side ended the line, and that the port has accepted no connection since.
	lineBroken
)

const (
	// lineRenewInterval is how long a line is kept before it is replaced. A NAT or a firewall forgets a connection that
	// is idle for a few minutes.
	lineRenewInterval = time.Minute
	// socketCloseDelay is the time allowed for the kernel to close the other sockets of a dying process.
	socketCloseDelay = 100 * time.Millisecond
	// maxDroppedLines is how many consecutive lines a live process must close to show that it closes idle connections.
	maxDroppedLines = 2
	// minIdleLimit is how long a process must keep an idle connection for it to be worth replacing all the time.
	minIdleLimit = 3 * time.Second
)

// holdLine keeps a line to a port of p until ctx ends, or until it is clear that the process closes idle connections
// too soon. If it closes them only after a while, as HBase does where it requires TLS, each line is renewed in time.
func (d *Detector) holdLine(ctx context.Context, p *process, to port) {
	var line net.Conn // nil if there is none
	defer func() { hangUp(line) }()
	var opened time.Time
	var lasted, idleLimit time.Duration // idleLimit is 0 unless the process closes idle connections
	for dropped, justEnded := 0, false; ctx.Err() == nil; {
		next, err := d.dial(ctx, to)
		d.setFailure(p, err)
		d.updateClosure(p, err)
		switch {
		case err == nil && dropped == maxDroppedLines && lasted < minIdleLimit:
			hangUp(next)
			d.setLine(p, noLine)
			return
		case err == nil:
			if dropped == maxDroppedLines {
				dropped, idleLimit = 0, min(lasted, lineRenewInterval)
			}
			if line != nil {
				d.forgetProxy(p, opened)
			}
			hangUp(line)
			line, opened = next, time.Now()
			d.lookForProxy(ctx, p, to)
			d.setLine(p, lineOpen)
		case justEnded && refused(err):
			d.setLine(p, lineBroken)
			signal(p.broken)
			signal(d.wake)
		}
		var orderly bool
		justEnded, orderly = awaitLineEnd(ctx, line, cmp.Or(idleLimit*2/3, lineRenewInterval))
		if justEnded {
			d.markAlive(p.id, time.Now())
			hangUp(line)
			line, lasted, dropped = nil, time.Since(opened), dropped+1
			// A live process ends a line that was not renewed in time. If the renewal was refused, that was a firewall.
			justEnded = idleLimit == 0 || lasted < idleLimit*5/6
			if justEnded || !refused(err) {
				d.setLine(p, noLine)
			}
			if justEnded && orderly {
				d.setClosure(p, closure{from: time.Now(), until: time.Now()})
			}
			_ = timeouts.Sleep(ctx, socketCloseDelay)
			continue
		}
		switch {
		case line != nil:
		case dropped > 0: // the line has only just ended, and the address may be about to vanish
			_ = timeouts.Sleep(ctx, retryDelay)
		default:
			_ = timeouts.Sleep(ctx, maxProbeInterval)
		}
		dropped = 0
	}
}

// awaitLineEnd waits for at most limit, and reports whether the other side ended the line, which may be nil.
// orderly means that it was closed cleanly, not reset.
func awaitLineEnd(ctx context.Context, line net.Conn, limit time.Duration) (ended, orderly bool) {
	if line == nil {
		return false, false
	}
	defer context.AfterFunc(ctx, func() { hangUp(line) })()
	_ = line.SetReadDeadline(time.Now().Add(limit)) // if this fails, so does the read
	_, err := io.Copy(io.Discard, line)
	return ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded), err == nil
}

func hangUp(line net.Conn) {
	if line != nil {
		_ = line.Close()
	}
}

// markAlive records that the process that owns a session was still alive at the given time.
func (d *Detector) markAlive(id znode.SessionID, until time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.processes[id]; p != nil && until.After(p.lastAlive) {
		p.lastAlive = until
	}
}

func (d *Detector) setLine(p *process, state lineState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.line = state
}

// closureSlack is how far apart a busy server may notice the ends of two connections that a dying process has closed.
const closureSlack = time.Second

// closure is the period in which a process is known to have had its port closed. It begins when the process closes the
// line cleanly, and lasts while the port refuses connections. A reset begins none, because a device in between may have
// sent it. The zero value means that there is none.
type closure struct{ from, until time.Time }

// covers reports whether the client ended its session's connection during the closure. Only then does a port that no
// longer answers mean death: a live process may close either connection, but has no reason to close both at once.
func (c closure) covers(e disconnect) bool {
	return !e.at.IsZero() && e.at.After(c.from.Add(-closureSlack)) && e.at.Before(c.until.Add(closureSlack))
}

// probeTimeout returns how long a probe waits for the port of p. Once a closed port has ignored a full attempt, further
// ones are short, because each delays the verdict.
func (p *process) probeTimeout() time.Duration {
	if !p.closure.from.IsZero() && p.failure.err != nil && !refused(p.failure.err) {
		return probeInterval
	}
	return connectTimeout
}

func (d *Detector) setClosure(p *process, c closure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.closure = c
}

// updateClosure applies the result of an attempt to open a line. A refusal counts until the next attempt.
func (d *Detector) updateClosure(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case err == nil:
		p.closure = closure{}
	case refused(err) && !p.closure.from.IsZero():
		p.closure.until = time.Now().Add(maxProbeInterval)
	}
}
