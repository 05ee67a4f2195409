package crash

import (
	"context"
	"net/netip"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
)

const (
	// unusedPort is assigned to no service, and only root may listen there. So whatever accepts a connection to it
	// accepts all: it is a transparent proxy, on the process's machine or on this one.
	unusedPort = 4
	// proxyHeadStart is how long discovery waits for unusedPort, which a firewall may keep from answering.
	proxyHeadStart = 50 * time.Millisecond
	// lookAttempts is how often unusedPort must be silent in a row. One lost packet does not undo a refusal.
	lookAttempts = 3
)

// reply is what the machine of a process does at unusedPort, unless a proxy accepts there. 0 means none yet.
type reply int

const (
	// refusal proves that no proxy takes all ports, or that it is restarting.
	refusal reply = iota + 1
	// ignored proves nothing, because a firewall can hide a proxy.
	ignored
)

// lookForProxy starts to find out whether a proxy answers for the machine of a port. The end of such a proxy would look
// like a crash of p. The channel is closed when the result is known.
//
// A proxy can arrive at any time, so each new connection whose end would be evidence needs a look of its own.
func (d *Detector) lookForProxy(ctx context.Context, p *process, to port) <-chan struct{} {
	done, unused := make(chan struct{}), port(netip.AddrPortFrom(hostOf(string(to)), unusedPort).String())
	supervisor.Go(ctx, func() {
		defer close(done)
		err := d.probe(ctx, unused)
		for n := 1; n < lookAttempts && err != nil && !refused(err); n++ {
			err = d.probe(ctx, unused)
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		switch p.looked = time.Now(); {
		case err == nil:
			p.proxySeen = p.looked
		case refused(err):
			p.unused = refusal
		case p.absent.IsZero() && p.line != lineBroken: // a machine may vanish with its process
			p.unused = ignored
		}
	})
	return done
}

// forgetProxy takes in a line that has lasted from opened until its renewal. If no proxy has answered since, the line
// was direct. A look that finds none proves nothing by itself, because the proxy may be restarting.
func (d *Detector) forgetProxy(p *process, opened time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.proxySeen.Before(opened) {
		p.proxySeen = time.Time{}
	}
}

// proxied reports whether a proxy answers for the machine of p.
func (p *process) proxied() bool { return !p.proxySeen.IsZero() }

// direct reports whether there is proof that no proxy answers for the machine of p.
func (p *process) direct() bool { return p.unused == refusal && !p.proxied() }
