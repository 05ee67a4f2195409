package crash

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file finds out whether the machine of each process still answers this server. It maintains a connection with TCP
// keepalive probes to each process, asks the kernel when a probe was last acknowledged, and records an outage for each
// machine that has stopped answering. unreachable.go acts on those outages.

const (
	// keepaliveInterval is the time between two TCP keepalive probes.
	keepaliveInterval = time.Second
	// redialInterval is the time between two attempts to replace a keepalive connection that has ended or gets no
	// answers.
	redialInterval = 3 * time.Second
	// maxKeepAliveProbes is the most unanswered probes that Linux can count.
	maxKeepAliveProbes = 127
)

// keepaliveConn is a second idle connection to the port of a process, on which the kernel sends keep-alive probes. The
// other kernel acknowledges them while the process is paused. A new connection cannot show that: once the queue of a
// paused process is full, its port ignores new connections, just like a machine that is off.
type keepaliveConn struct {
	conn net.Conn // nil if there is none
	// aliveUntil is the time until which the machine counts as answering, because it has refused or ended a connection.
	aliveUntil time.Time
	// gapsUntil is the time until which monitoring counts as incomplete, because the process closes these connections
	// too soon for one to be open at all times.
	gapsUntil time.Time
}

// maintainKeepalive keeps a keepalive connection to a port of p until ctx ends.
func (d *Detector) maintainKeepalive(ctx context.Context, p *process, to port) {
	var current keepaliveConn
	defer func() { closeConn(current.conn) }()
	for backoff := redialInterval; ctx.Err() == nil; {
		old, dialed := current.conn, time.Now()
		switch next, err := d.dial(ctx, to); {
		case err == nil && !startKeepalive(next):
			closeConn(next)
			return
		case err == nil:
			current = keepaliveConn{conn: next, gapsUntil: current.gapsUntil}
		case refused(err):
			current.aliveUntil = time.Now().Add(redialInterval + keepaliveInterval)
		}
		if d.setKeepalive(p, current); current.conn != old {
			closeConn(old)
		}
		wait := redialInterval
		if current.conn != nil && awaitKeepaliveEnd(ctx, current.conn) {
			if time.Since(dialed) >= minIdleLimit {
				backoff = redialInterval // that much time has already passed, so the next dial is immediate
			}
			wait, backoff = backoff, min(2*backoff, idleConnRenewInterval) // some programs close idle connections
			closeConn(current.conn)
			current = keepaliveConn{aliveUntil: time.Now().Add(wait + keepaliveInterval)}
			if wait > 2*redialInterval {
				current.gapsUntil = current.aliveUntil.Add(minIdleLimit)
			}
			d.setKeepalive(p, current)
		}
		_ = timeouts.Sleep(ctx, time.Until(dialed.Add(wait)))
	}
}

func (d *Detector) setKeepalive(p *process, to keepaliveConn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.keepalive = to
}

// awaitKeepaliveEnd returns true when the connection has ended, and false after a call to redial.
func awaitKeepaliveEnd(ctx context.Context, c net.Conn) bool {
	defer context.AfterFunc(ctx, func() { closeConn(c) })()
	_ = c.SetReadDeadline(time.Time{}) // if this fails, so does the read
	_, err := io.Copy(io.Discard, c)
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// redial makes maintainKeepalive try a new connection, in case a firewall has only forgotten this one.
func (p keepaliveConn) redial() { _ = p.conn.SetReadDeadline(time.Now()) }

// answered reports whether the machine acknowledges the probes.
func (p keepaliveConn) answered() bool {
	quiet, known := sinceLastPacket(p.conn)
	return known && quiet < overdueAfter
}

// startKeepalive enables keepalive probes on c. It returns false if this system cannot tell when a probe was answered.
func startKeepalive(c net.Conn) bool {
	_, known := sinceLastPacket(c)
	if tcp, is := c.(*net.TCPConn); is {
		return known && setFastKeepalive(tcp, true) == nil && neverTimeOut(tcp) == nil
	}
	return known
}

// setFastKeepalive makes the kernel probe a connection every keepaliveInterval, or at Go's default rate again.
func setFastKeepalive(c *net.TCPConn, often bool) error {
	config := net.KeepAliveConfig{Enable: true}
	if often {
		config.Idle, config.Interval, config.Count = keepaliveInterval, keepaliveInterval, maxKeepAliveProbes
	}
	return c.SetKeepAliveConfig(config)
}

// sinceLastPacket returns how long ago the other machine last sent data or an acknowledgement on c, which may be nil.
func sinceLastPacket(c net.Conn) (quiet time.Duration, known bool) {
	switch c := c.(type) {
	case *net.TCPConn:
		return sinceLastSegment(c)
	case interface{ SinceLastPacket() time.Duration }: // see Options.Dial
		return c.SinceLastPacket(), true
	}
	return 0, false
}

const (
	// overdueAfter is the silence after which a machine has missed two probes. Other ways to reach it are tried then.
	overdueAfter = 2*keepaliveInterval + keepaliveInterval/2
	// unreachableAfter is the silence after which those other ways have failed too, and all servers consider the
	// machine overdue.
	unreachableAfter = overdueAfter + 2*keepaliveInterval
)

// outageStatus is what a server reports about a process whose machine it does not reach. The zero value means that the
// machine has stopped answering, but not for long enough.
type outageStatus struct {
	// Unknown means that the server has no keepalive connection, and therefore no evidence.
	Unknown bool `json:"unknown,omitempty"`
	// MassOutage means that half or more of the cluster's machines were silent together with this one.
	MassOutage bool `json:"mass,omitempty"`
	// StillReports means that the master still hears from the process.
	StillReports bool `json:"reports,omitempty"`
	// Due means that the timeout has passed, and that the master was asked after that.
	Due bool `json:"due,omitempty"`
}

// outageStatuses holds the outages that one server sees, by session. The server reaches the machine of every process
// that has no entry.
type outageStatuses map[znode.SessionID]outageStatus

// reachability is this server's view of the machine of a process. Detector.reachMu guards it.
type reachability struct {
	path      znode.Path // the process's first znode
	host      netip.Addr // the address of its port; invalid if that is unknown
	keepalive keepaliveConn

	keepaliveAnswered bool          // the keepalive probes are acknowledged
	noEvidence        bool          // there is no evidence either way
	answeredAt        time.Time     // when the machine last answered
	unserved          time.Duration // the total time without service to clients (session.Manager.Unserved) by then
	probedSocket      *net.TCPConn  // the session's connection, while it has keepalive probes too
	outage            *outage       // nil unless the machine is overdue
}

// outage is a period in which the machine of a process does not answer this server.
type outage struct {
	outageStatus
	timeout  time.Duration // 0 if the session keeps its own timeout
	from     time.Time     // when the timeout began to count
	unserved time.Duration // session.Manager.Unserved at that time
	master   masterCheck
}

// deadline returns when the timeout passes. Time in which no client was served does not count.
func (o *outage) deadline(unserved time.Duration) time.Time {
	return o.from.Add(o.timeout + unserved - o.unserved)
}

// restart makes the timeout count from a later time.
func (o *outage) restart(from time.Time, unserved time.Duration) {
	if from.After(o.from) {
		o.from, o.unserved, o.Due = from, unserved, false
	}
}

// collectOutages updates the reachability of all processes. It returns the status of each outage, and the processes
// that have one. d.reachMu must be held.
func (d *Detector) collectOutages() (found outageStatuses, overdue []*process) {
	all, now, unserved := d.copyToReachability(), time.Now(), d.o.Sessions.Unserved()
	for _, p := range all {
		d.updateLastAnswer(p, now)
	}
	shareAnswers(all)
	found = outageStatuses{}
	for _, p := range all {
		switch c := p.reach; {
		case now.Sub(c.answeredAt) <= keepaliveInterval:
			c.outage, c.unserved = nil, unserved
		case now.Sub(c.answeredAt) < overdueAfter:
			c.outage = nil
		case c.noEvidence:
			c.outage, found[p.id] = nil, outageStatus{Unknown: true}
		default:
			// The timeout counts from the first probe that got no answer.
			from := c.answeredAt.Add(keepaliveInterval)
			if c.outage == nil || from.Sub(c.outage.from) > keepaliveInterval {
				c.outage = &outage{timeout: d.o.UnreachableTimeout(c.path), from: from, unserved: c.unserved}
			}
			overdue = append(overdue, p)
		}
	}
	markMassOutages(all, overdue, now)
	for _, p := range overdue {
		o := p.reach.outage
		o.Due = o.timeout > 0 && o.master.confirms(o.deadline(unserved))
		found[p.id] = o.outageStatus
	}
	return found, overdue
}

// copyToReachability returns all processes, after it has copied what d.mu guards into their reachability.
func (d *Detector) copyToReachability() []*process {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := make([]*process, 0, len(d.processes))
	for _, p := range d.processes {
		c := p.reach
		if c.path, c.keepalive = p.paths[0], p.keepalive; p.portShared {
			c.keepalive = keepaliveConn{} // it may lead to another machine
		}
		if p.ports != nil && !c.host.IsValid() {
			c.host = hostOf(string(p.ports[0]))
		}
		all = append(all, p)
	}
	return all
}

// updateLastAnswer finds out when the machine of p last answered. If the keepalive connection is overdue, the session's
// connection is probed too, because a firewall may block only the port.
func (d *Detector) updateLastAnswer(p *process, now time.Time) {
	c := p.reach
	quiet, known := sinceLastPacket(c.keepalive.conn)
	if c.keepaliveAnswered, c.noEvidence = known && quiet < overdueAfter, !known; known {
		c.markAnswered(now.Add(-quiet))
	}
	if c.keepaliveAnswered {
		c.probeSocket(nil)
		return
	}
	socket := d.o.Sessions.Socket(p.id)
	if now.Before(c.keepalive.aliveUntil) || c.noEvidence && socket != nil {
		c.markAnswered(now)
	}
	if c.noEvidence {
		c.probeSocket(nil)
		return
	}
	c.keepalive.redial()
	c.probeSocket(socket)
	if quiet, known := sinceLastPacket(socket); known {
		c.markAnswered(now.Add(-quiet))
	} else if info, _ := d.o.Sessions.Info(p.id); info.Connected {
		c.markAnswered(now.Add(-info.Heard))
	}
}

func (c *reachability) markAnswered(at time.Time) {
	if at.After(c.answeredAt) {
		c.answeredAt = at
	}
}

// probeSocket makes socket, which may be nil, the only connection of the session with fast keepalive probes.
func (c *reachability) probeSocket(socket net.Conn) {
	tcp, _ := socket.(*net.TCPConn)
	if tcp == c.probedSocket {
		return
	}
	if c.probedSocket != nil {
		_ = setFastKeepalive(c.probedSocket, false) // it may be closed
	}
	if c.probedSocket = tcp; tcp != nil {
		_ = setFastKeepalive(tcp, true)
	}
}

// shareAnswers lets an answer for one process count for the silent processes on the same machine.
func shareAnswers(all []*process) {
	silent := map[netip.Addr][]*reachability{}
	for _, p := range all {
		if c := p.reach; !c.keepaliveAnswered && c.host.IsValid() {
			silent[c.host] = append(silent[c.host], c)
		}
	}
	for _, p := range all {
		for _, c := range silent[p.reach.host] {
			c.markAnswered(p.reach.answeredAt)
		}
	}
}

// markMassOutages marks the outages of each cluster in which at least as many machines are silent as answer. A mark
// stays until its machine answers, because the machines neither come back nor time out all at the same moment.
func markMassOutages(all, overdue []*process, now time.Time) {
	if len(overdue) == 0 {
		return
	}
	type machine struct {
		cluster znode.Path
		host    netip.Addr
	}
	votes, surplus := map[machine]int{}, map[znode.Path]int{}
	for _, p := range all {
		if c := p.reach; c.outage != nil {
			votes[machine{p.cluster, c.host}] = 1
		} else if c.keepaliveAnswered {
			votes[machine{p.cluster, c.host}] = -1
		}
	}
	for m, vote := range votes {
		surplus[m.cluster] += vote
	}
	for _, p := range overdue {
		if c := p.reach; surplus[p.cluster] >= 0 && now.Sub(c.answeredAt) >= unreachableAfter {
			c.outage.MassOutage = true
		}
	}
}

// outageStatuses returns the outages that this server currently sees.
func (d *Detector) outageStatuses() outageStatuses {
	d.reachMu.Lock()
	defer d.reachMu.Unlock()
	found, _ := d.collectOutages()
	return found
}
