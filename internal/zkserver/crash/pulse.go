package crash

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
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
