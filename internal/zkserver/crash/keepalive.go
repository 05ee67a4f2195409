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

const (
	// pulseInterval is the time between two keep-alive probes on a pulse.
	pulseInterval = time.Second
	// redialInterval is the time between two attempts to replace a pulse that has ended or gets no answers.
	redialInterval = 3 * time.Second
	// maxKeepAliveProbes is the most unanswered probes that Linux can count.
	maxKeepAliveProbes = 127
)

// pulse is a second idle connection to the port of a process, on which the kernel sends keep-alive probes. The other
// kernel acknowledges them while the process is paused. A new connection cannot show that: once the queue of a paused
// process is full, its port ignores new connections, just like a machine that is off.
type pulse struct {
	conn net.Conn // nil if there is none
	// vouched is until when the machine counts as answering because it has refused or ended a connection.
	vouched time.Time
	// gaps is until when the process counts as closing its pulses too soon to have one all the time.
	gaps time.Time
}

// holdPulse keeps a pulse to a port of p until ctx ends.
func (d *Detector) holdPulse(ctx context.Context, p *process, to port) {
	var held pulse
	defer func() { hangUp(held.conn) }()
	for backoff := redialInterval; ctx.Err() == nil; {
		old, dialed := held.conn, time.Now()
		switch next, err := d.dial(ctx, to); {
		case err == nil && !startPulse(next):
			hangUp(next)
			return
		case err == nil:
			held = pulse{conn: next, gaps: held.gaps}
		case refused(err):
			held.vouched = time.Now().Add(redialInterval + pulseInterval)
		}
		if d.setPulse(p, held); held.conn != old {
			hangUp(old)
		}
		wait := redialInterval
		if held.conn != nil && awaitPulseEnd(ctx, held.conn) {
			if time.Since(dialed) >= minIdleLimit {
				backoff = redialInterval // which has passed, so there is no gap
			}
			wait, backoff = backoff, min(2*backoff, lineRenewInterval) // some programs close idle connections
			hangUp(held.conn)
			held = pulse{vouched: time.Now().Add(wait + pulseInterval)}
			if wait > 2*redialInterval {
				held.gaps = held.vouched.Add(minIdleLimit)
			}
			d.setPulse(p, held)
		}
		_ = timeouts.Sleep(ctx, time.Until(dialed.Add(wait)))
	}
}

func (d *Detector) setPulse(p *process, to pulse) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.pulse = to
}

// awaitPulseEnd returns true when the connection has ended, and false after a call to redial.
func awaitPulseEnd(ctx context.Context, c net.Conn) bool {
	defer context.AfterFunc(ctx, func() { hangUp(c) })()
	_ = c.SetReadDeadline(time.Time{}) // if this fails, so does the read
	_, err := io.Copy(io.Discard, c)
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// redial makes holdPulse try a new connection, in case a firewall has only forgotten this one.
func (p pulse) redial() { _ = p.conn.SetReadDeadline(time.Now()) }

// beats reports whether the machine acknowledges the probes.
func (p pulse) beats() bool {
	quiet, known := sinceLastPacket(p.conn)
	return known && quiet < overdueAfter
}

// startPulse turns a connection into a pulse. It returns false if this system cannot tell when a probe was answered.
func startPulse(c net.Conn) bool {
	_, known := sinceLastPacket(c)
	if tcp, is := c.(*net.TCPConn); is {
		return known && probeOften(tcp, true) == nil && neverTimeOut(tcp) == nil
	}
	return known
}

// probeOften makes the kernel probe a connection every pulseInterval, or at Go's default rate again.
func probeOften(c *net.TCPConn, often bool) error {
	config := net.KeepAliveConfig{Enable: true}
	if often {
		config.Idle, config.Interval, config.Count = pulseInterval, pulseInterval, maxKeepAliveProbes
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
	overdueAfter = 2*pulseInterval + pulseInterval/2
	// unreachableAfter is the silence after which those have failed too, and all servers find the machine overdue.
	unreachableAfter = overdueAfter + 2*pulseInterval
)

// finding is what a server says about a process whose machine it does not reach. The zero value means that the machine
// has stopped answering, but not for long enough.
type finding struct {
	// Unknown means that the server has no pulse, and therefore no evidence.
	Unknown bool `json:"unknown,omitempty"`
	// Mass means that half or more of the cluster's machines were silent together with this one.
	Mass bool `json:"mass,omitempty"`
	// Reports means that the master still hears from the process.
	Reports bool `json:"reports,omitempty"`
	// Due means that the timeout has passed, and that the master was asked after that.
	Due bool `json:"due,omitempty"`
}

// findings holds the findings of one server, by session. That server reaches the machines of all other processes.
type findings map[znode.SessionID]finding

// contact is this server's view of the machine of a process. Detector.surveying guards it.
type contact struct {
	path  znode.Path // the process's first znode
	host  netip.Addr // the address of its port; invalid if that is unknown
	pulse pulse

	beats    bool          // the pulse is answered
	unknown  bool          // there is no evidence either way
	answered time.Time     // when the machine last answered
	unserved time.Duration // session.Manager.Unserved at that time
	probed   *net.TCPConn  // the session's connection, while it is probed like a pulse
	outage   *outage       // nil unless the machine is overdue
}

// outage is a period in which the machine of a process does not answer this server.
type outage struct {
	finding
	timeout  time.Duration // 0 if the session keeps its own timeout
	from     time.Time     // when the timeout began to count
	unserved time.Duration // session.Manager.Unserved at that time
	master   hearing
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

// survey updates all contacts. It returns the findings, and the processes that have an outage. d.surveying must be
// held.
func (d *Detector) survey() (found findings, overdue []*process) {
	all, now, unserved := d.contacts(), time.Now(), d.o.Sessions.Unserved()
	for _, p := range all {
		d.listen(p, now)
	}
	shareAnswers(all)
	found = findings{}
	for _, p := range all {
		switch c := p.contact; {
		case now.Sub(c.answered) <= pulseInterval:
			c.outage, c.unserved = nil, unserved
		case now.Sub(c.answered) < overdueAfter:
			c.outage = nil
		case c.unknown:
			c.outage, found[p.id] = nil, finding{Unknown: true}
		default:
			// The timeout counts from the first probe that got no answer.
			if from := c.answered.Add(pulseInterval); c.outage == nil || from.Sub(c.outage.from) > pulseInterval {
				c.outage = &outage{timeout: d.o.UnreachableTimeout(c.path), from: from, unserved: c.unserved}
			}
			overdue = append(overdue, p)
		}
	}
	markMass(all, overdue, now)
	for _, p := range overdue {
		o := p.contact.outage
		o.Due = o.timeout > 0 && o.master.confirms(o.deadline(unserved))
		found[p.id] = o.finding
	}
	return found, overdue
}

// contacts returns all processes, after it has copied what d.mu guards into their contacts.
func (d *Detector) contacts() []*process {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := make([]*process, 0, len(d.processes))
	for _, p := range d.processes {
		c := p.contact
		if c.path, c.pulse = p.paths[0], p.pulse; p.shared {
			c.pulse = pulse{} // it may lead to another machine
		}
		if p.ports != nil && !c.host.IsValid() {
			c.host = hostOf(string(p.ports[0]))
		}
		all = append(all, p)
	}
	return all
}

// listen finds out when the machine of p last answered. If the pulse is overdue, the session's connection is probed
// too, because a firewall may block only the port.
func (d *Detector) listen(p *process, now time.Time) {
	c := p.contact
	quiet, known := sinceLastPacket(c.pulse.conn)
	if c.beats, c.unknown = known && quiet < overdueAfter, !known; known {
		c.answer(now.Add(-quiet))
	}
	if c.beats {
		c.probe(nil)
		return
	}
	socket := d.o.Sessions.Socket(p.id)
	if now.Before(c.pulse.vouched) || c.unknown && socket != nil {
		c.answer(now)
	}
	if c.unknown {
		c.probe(nil)
		return
	}
	c.pulse.redial()
	c.probe(socket)
	if quiet, known := sinceLastPacket(socket); known {
		c.answer(now.Add(-quiet))
	} else if info, _ := d.o.Sessions.Info(p.id); info.Connected {
		c.answer(now.Add(-info.Heard))
	}
}

func (c *contact) answer(at time.Time) {
	if at.After(c.answered) {
		c.answered = at
	}
}

// probe makes socket, which may be nil, the only connection of the session that is probed like a pulse.
func (c *contact) probe(socket net.Conn) {
	tcp, _ := socket.(*net.TCPConn)
	if tcp == c.probed {
		return
	}
	if c.probed != nil {
		_ = probeOften(c.probed, false) // it may be closed
	}
	if c.probed = tcp; tcp != nil {
		_ = probeOften(tcp, true)
	}
}

// shareAnswers lets an answer for one process count for the silent processes on the same machine.
func shareAnswers(all []*process) {
	silent := map[netip.Addr][]*contact{}
	for _, p := range all {
		if c := p.contact; !c.beats && c.host.IsValid() {
			silent[c.host] = append(silent[c.host], c)
		}
	}
	for _, p := range all {
		for _, c := range silent[p.contact.host] {
			c.answer(p.contact.answered)
		}
	}
}

// markMass marks the outages of each cluster in which at least as many machines are silent as answer. A mark stays
// until its machine answers, because the machines neither come back nor time out all at the same moment.
func markMass(all, overdue []*process, now time.Time) {
	if len(overdue) == 0 {
		return
	}
	type machine struct {
		cluster znode.Path
		host    netip.Addr
	}
	votes, surplus := map[machine]int{}, map[znode.Path]int{}
	for _, p := range all {
		if c := p.contact; c.outage != nil {
			votes[machine{p.cluster, c.host}] = 1
		} else if c.beats {
			votes[machine{p.cluster, c.host}] = -1
		}
	}
	for m, vote := range votes {
		surplus[m.cluster] += vote
	}
	for _, p := range overdue {
		if c := p.contact; surplus[p.cluster] >= 0 && now.Sub(c.answered) >= unreachableAfter {
			c.outage.Mass = true
		}
	}
}

// findings returns this server's current findings.
func (d *Detector) findings() findings {
	d.surveying.Lock()
	defer d.surveying.Unlock()
	found, _ := d.survey()
	return found
}
